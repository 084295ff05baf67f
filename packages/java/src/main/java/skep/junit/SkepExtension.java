package skep.junit;

import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.extension.AfterTestExecutionCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ConditionEvaluationResult;
import org.junit.jupiter.api.extension.ExecutionCondition;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;
import org.junit.jupiter.api.extension.ExtensionContext.Store.CloseableResource;
import org.junit.jupiter.api.extension.InvocationInterceptor;
import org.junit.jupiter.api.extension.LifecycleMethodExecutionExceptionHandler;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.jupiter.api.extension.ReflectiveInvocationContext;
import org.junit.platform.commons.support.AnnotationSupport;

/**
 * Implements {@link SkepTest}. JUnit evaluates conditions before all callbacks and closes its stores
 * after them, so this wraps Camunda Process Test in either order of the annotations.
 */
final class SkepExtension
    implements ExecutionCondition,
        BeforeEachCallback,
        AfterTestExecutionCallback,
        LifecycleMethodExecutionExceptionHandler,
        InvocationInterceptor,
        ParameterResolver {
  private static final Namespace NAMESPACE = Namespace.create(SkepExtension.class);

  @Override
  public ConditionEvaluationResult evaluateExecutionCondition(ExtensionContext context) {
    if (context.getTestMethod().isEmpty()) {
      onClose(context, ClientEnvironment.hide());
      var enclosing = context.getParent().map(SkepExtension::testClass).orElse(null);
      var testClass = new TestClass(context, enclosing);
      context.getStore(NAMESPACE).put(TestClass.class, testClass);
      testClass.connect();
    }
    return ConditionEvaluationResult.enabled("Skep is running");
  }

  @Override
  public void interceptBeforeAllMethod(
      Invocation<Void> invocation,
      ReflectiveInvocationContext<Method> method,
      ExtensionContext context)
      throws Throwable {
    // A static method without parameters cannot reach the context, and may prepare for its start.
    if (method.getTarget().isPresent() || !method.getArguments().isEmpty()) {
      testClass(context).spring().ifPresent(SpringServer::redeploy);
    }
    invocation.proceed();
  }

  @Override
  public void beforeEach(ExtensionContext context) {
    var servers = testClass(context).prepareTest();
    var test = context.getRequiredTestClass().getName() + " " + context.getDisplayName();
    context.getStore(NAMESPACE).put(FailureReport.class, new FailureReport(test, servers));
    // Process Test resets the server too, but only logs a failure.
    onClose(context, () -> servers.forEach(Skep::reset));
  }

  @Override
  public void afterTestExecution(ExtensionContext context) {
    context.getExecutionException().ifPresent(failure -> report(context, failure));
  }

  @Override
  public void handleBeforeEachMethodExecutionException(ExtensionContext context, Throwable failure)
      throws Throwable {
    report(context, failure);
    throw failure;
  }

  @Override
  public void handleAfterEachMethodExecutionException(ExtensionContext context, Throwable failure)
      throws Throwable {
    report(context, failure);
    throw failure;
  }

  @Override
  public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
    return parameter.getParameter().getType() == Skep.class;
  }

  @Override
  public Skep resolveParameter(ParameterContext parameter, ExtensionContext context) {
    return testClass(context).server();
  }

  private static TestClass testClass(ExtensionContext context) {
    return context.getStore(NAMESPACE).get(TestClass.class, TestClass.class);
  }

  private static void report(ExtensionContext context, Throwable failure) {
    context.getStore(NAMESPACE).get(FailureReport.class, FailureReport.class).print(failure);
  }

  private static void onClose(ExtensionContext context, Runnable action) {
    context.getStore(NAMESPACE).put(action, new Cleanup(action));
  }

  /** JUnit 5.13 replaced the first interface with the second, and Spring Boot 3.5 has 5.12. */
  @SuppressWarnings("deprecation")
  private record Cleanup(Runnable action) implements CloseableResource, AutoCloseable {
    @Override
    public void close() {
      action.run();
    }
  }

  /** The server and the other extensions of a test class. */
  private static final class TestClass {
    private final ExtensionContext context;
    private final TestClass enclosing;
    private final boolean hasSpring;
    private final List<ProcessTest> processTests = new ArrayList<>();
    private ServerConfig config;

    TestClass(ExtensionContext context, TestClass enclosing) {
      this.context = context;
      this.enclosing = enclosing;
      hasSpring = !Reflection.extensions(context, SpringServer.EXTENSION).isEmpty();
    }

    void connect() {
      config = ServerConfig.of(annotation());
      for (var extension : Reflection.extensions(context, ProcessTest.EXTENSION)) {
        var processTest = ProcessTest.ofExtension(extension);
        config = processTest.properties().applyTo(config);
        processTests.add(processTest);
      }
      if (hasSpring) {
        if (!config.equals(ServerConfig.of(annotation()))) {
          throw new IllegalArgumentException(
              "The Spring context configures the server of @SkepTest, so the settings of"
                  + " CamundaProcessTestExtension cannot apply. Use @CamundaSpringProcessTest and"
                  + " the properties camunda.process-test.*.");
        }
        for (var listener : SpringServer.processTestListeners(context)) {
          processTests.add(ProcessTest.ofListener(listener));
        }
      } else {
        // Fails with the log if the server has died.
        server().now();
      }
      for (var processTest : processTests) {
        processTest.connect(this::server);
      }
    }

    /** Returns the servers that the test can reach. */
    List<Skep> prepareTest() {
      var servers = new ArrayList<>(List.of(server()));
      // Spring 6 injects an enclosing instance from its own context, which may be another one.
      for (var it = this; it != null; it = it.enclosing) {
        var spring = it.spring();
        if (spring.isPresent()) {
          spring.get().redeploy();
          servers.add(spring.get().skep());
        }
      }
      for (var processTest : processTests) {
        server().credentials().ifPresent(processTest::authenticate);
      }
      return servers.stream().distinct().toList();
    }

    Skep server() {
      var spring = spring();
      return spring.isPresent() ? spring.get().skep() : SharedServers.get(config);
    }

    Optional<SpringServer> spring() {
      return hasSpring ? SpringServer.of(context) : Optional.empty();
    }

    private SkepTest annotation() {
      return AnnotationSupport.findAnnotation(context.getTestClass(), SkepTest.class)
          .orElseGet(() -> enclosing.annotation());
    }
  }
}
