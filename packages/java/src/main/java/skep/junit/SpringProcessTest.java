package skep.junit;

import java.util.HashMap;
import java.util.List;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.MapPropertySource;
import org.springframework.test.context.ContextConfigurationAttributes;
import org.springframework.test.context.ContextCustomizer;
import org.springframework.test.context.ContextCustomizerFactory;
import org.springframework.test.context.MergedContextConfiguration;
import org.springframework.test.context.TestContextAnnotationUtils;

/** Points {@code CamundaSpringProcessTest} and the Camunda starter at a server. */
final class SpringProcessTest implements ContextCustomizerFactory {
  @Override
  public ContextCustomizer createContextCustomizer(
      Class<?> testClass, List<ContextConfigurationAttributes> attributes) {
    var settings = TestContextAnnotationUtils.findMergedAnnotation(testClass, SkepTest.class);
    return settings == null ? null : new Customizer(settings);
  }

  /** A record, because it is part of the key of Spring's context cache. */
  private record Customizer(SkepTest settings) implements ContextCustomizer {
    @Override
    public void customizeContext(
        ConfigurableApplicationContext context, MergedContextConfiguration configuration) {
      var skep = SharedServers.get(settings);
      var properties = new HashMap<String, Object>();
      properties.put("camunda.process-test.runtime-mode", "remote");
      properties.put(
          "camunda.process-test.remote.camunda-monitoring-api-address", skep.managementAddress());
      for (var client : List.of("camunda.client", "camunda.process-test.remote.client")) {
        properties.put(client + ".mode", "self-managed");
        properties.put(client + ".auth.method", "none");
        properties.put(client + ".grpc-address", skep.grpcAddress());
        properties.put(client + ".rest-address", skep.restAddress());
      }
      var sources = context.getEnvironment().getPropertySources();
      sources.addFirst(new MapPropertySource("skep", properties));
    }
  }
}
