package skep.junit;

import java.util.List;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.test.context.ContextConfigurationAttributes;
import org.springframework.test.context.ContextCustomizer;
import org.springframework.test.context.ContextCustomizerFactory;
import org.springframework.test.context.MergedContextConfiguration;
import org.springframework.test.context.TestContextAnnotationUtils;

/** Gives a {@link SpringServer} to the context of each class with {@link SkepTest}. */
final class SpringProcessTest implements ContextCustomizerFactory {
  @Override
  public ContextCustomizer createContextCustomizer(
      Class<?> testClass, List<ContextConfigurationAttributes> attributes) {
    var settings = TestContextAnnotationUtils.findMergedAnnotation(testClass, SkepTest.class);
    return settings == null ? null : new Customizer(ServerConfig.of(settings));
  }

  /** A record, because it is part of the key of Spring's context cache. */
  private record Customizer(ServerConfig annotation) implements ContextCustomizer {
    @Override
    public void customizeContext(
        ConfigurableApplicationContext context, MergedContextConfiguration configuration) {
      // By then, @DynamicPropertySource and @PropertySource have added their properties.
      context.addBeanFactoryPostProcessor(beans -> SpringServer.attach(context, annotation));
    }
  }
}
