package skep.junit;

import static org.junit.platform.commons.support.ReflectionSupport.findMethod;
import static org.junit.platform.commons.support.ReflectionSupport.invokeMethod;
import static org.junit.platform.commons.support.ReflectionSupport.tryToLoadClass;

import java.util.HashMap;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.springframework.beans.factory.support.DefaultSingletonBeanRegistry;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.MapPropertySource;
import org.springframework.test.context.TestContextManager;
import org.springframework.test.context.junit.jupiter.SpringExtension;

/**
 * The server of one Spring context. No other context uses it while this one is open, so the workers
 * of a cached context cannot take another's jobs. Closing the workers would not be enough: a closed
 * worker still handles the jobs of its last long poll.
 */
final class SpringServer {
  static final String EXTENSION = "org.springframework.test.context.junit.jupiter.SpringExtension";

  private static final String BEAN = SpringServer.class.getName();
  private static final String BINDER = "org.springframework.boot.context.properties.bind.Binder";
  private static final String STARTER = "io.camunda.client.spring.";
  private static final String PRODUCER = STARTER + "event.CamundaLifecycleEventProducer";
  private static final String CREATED = STARTER + "event.CamundaClientCreatedSpringEvent";
  private static final String DEPLOYER =
      STARTER + "annotation.processor.DeploymentAnnotationProcessor";

  private final ApplicationContext context;
  private final Skep skep;

  /** The client with which the starter deployed; null under Process Test, which deploys itself. */
  private volatile Object client;

  private volatile long resetsAtDeployment;

  private SpringServer(ApplicationContext context, Skep skep) {
    this.context = context;
    this.skep = skep;
  }

  /** The contexts of a hierarchy share the server of their root. */
  static void attach(ConfigurableApplicationContext context, ServerConfig annotation) {
    var skep =
        of(context.getParent())
            .map(SpringServer::skep)
            .orElseGet(() -> lease(context, configure(context, annotation)));
    var server = new SpringServer(context, skep);
    context.getBeanFactory().registerSingleton(BEAN, server);
    context.addApplicationListener((ApplicationListener<ApplicationEvent>) server::onEvent);
    context.getEnvironment().getPropertySources().addFirst(clientProperties(skep));
  }

  /** Loads the context of a test class if necessary. */
  static Optional<SpringServer> of(ExtensionContext context) {
    return of(SpringExtension.getApplicationContext(context));
  }

  private static Optional<SpringServer> of(ApplicationContext context) {
    return Optional.ofNullable(context)
        .filter(it -> it.containsBean(BEAN))
        .map(it -> it.getBean(BEAN, SpringServer.class));
  }

  /** The listeners of {@code CamundaSpringProcessTest}. This does not load the context. */
  static List<?> processTestListeners(ExtensionContext context) {
    var lookup = findMethod(SpringExtension.class, "getTestContextManager", ExtensionContext.class);
    var manager = (TestContextManager) invokeMethod(lookup.orElseThrow(), null, context);
    return tryToLoadClass(ProcessTest.LISTENER)
        .toOptional()
        .map(type -> manager.getTestExecutionListeners().stream().filter(type::isInstance).toList())
        .orElse(List.of());
  }

  Skep skep() {
    return skep;
  }

  /** Deploys the models of {@code Deployment} again if a reset has deleted them. */
  void redeploy() {
    of(context.getParent()).ifPresent(SpringServer::redeploy);
    if (client == null || resetsAtDeployment == skep.resets()) {
      return;
    }
    var type = tryToLoadClass(DEPLOYER).getOrThrow(IllegalStateException::new);
    var start = findMethod(type, "start", "io.camunda.client.CamundaClient").orElseThrow();
    context.getBeansOfType(type).values().forEach(it -> invokeMethod(start, it, client));
    resetsAtDeployment = skep.resets();
  }

  /** The starter deploys when the context starts, and when Spring 7 resumes a paused one. */
  private void onEvent(ApplicationEvent event) {
    if (event.getClass().getName().equals(CREATED)
        && event.getSource().getClass().getName().equals(PRODUCER)) {
      client = Reflection.get(event, "client");
      resetsAtDeployment = skep.resets();
    }
  }

  private static ServerConfig configure(
      ConfigurableApplicationContext context, ServerConfig annotation) {
    if (tryToLoadClass(BINDER).toOptional().isEmpty()) {
      return annotation;
    }
    var hasProcessTest = context.getBeanFactory().containsBeanDefinition("enableTestContext");
    var file = hasProcessTest ? ProcessTest.fileProperties() : ProcessTestProperties.NONE;
    return SpringProperties.read(context.getEnvironment(), file).applyTo(annotation);
  }

  private static Skep lease(ConfigurableApplicationContext context, ServerConfig config) {
    var skep = SharedServers.acquire(config);
    // Spring destroys beans in reverse order, so the clients are closed by then.
    ((DefaultSingletonBeanRegistry) context.getBeanFactory())
        .registerDisposableBean(BEAN, () -> SharedServers.release(config, skep));
    return skep;
  }

  private static MapPropertySource clientProperties(Skep skep) {
    var properties = new HashMap<String, Object>();
    properties.put(
        "camunda.process-test.remote.camunda-monitoring-api-address", skep.managementAddress());
    for (var client : List.of("camunda.client", "camunda.process-test.remote.client")) {
      properties.put(client + ".mode", "self-managed");
      properties.put(client + ".grpc-address", skep.grpcAddress());
      properties.put(client + ".rest-address", skep.restAddress());
      properties.put(client + ".auth.method", skep.credentials().isPresent() ? "basic" : "none");
      skep.credentials()
          .ifPresent(
              it -> {
                properties.put(client + ".auth.username", it.username());
                properties.put(client + ".auth.password", it.password());
              });
    }
    return new MapPropertySource("skep", properties);
  }
}
