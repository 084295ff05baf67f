package skep.junit;

import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ConditionEvaluationResult;
import org.junit.jupiter.api.extension.ExecutionCondition;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;
import org.junit.jupiter.api.extension.ExtensionContext.Store.CloseableResource;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.platform.commons.support.AnnotationSupport;
import org.junit.platform.commons.support.ReflectionSupport;

/**
 * Implements {@link SkepTest}. JUnit evaluates conditions before all callbacks and closes its stores
 * after them, so this wraps Camunda Process Test in either order of the annotations.
 */
final class SkepExtension implements ExecutionCondition, BeforeEachCallback, ParameterResolver {
  private static final String PROCESS_TEST = "io.camunda.process.test.api.CamundaProcessTest";

  @Override
  public ConditionEvaluationResult evaluateExecutionCondition(ExtensionContext context) {
    if (context.getTestMethod().isEmpty()) {
      var skep = server(context);
      // Fails with the log if the server has died; Camunda Process Test would wait a minute for it.
      skep.now();
      onClose(context, ClientEnvironment.hide());
      ReflectionSupport.tryToLoadClass(PROCESS_TEST)
          .ifSuccess(found -> PlainProcessTest.connect(context, skep));
    }
    return ConditionEvaluationResult.enabled("Skep is running");
  }

  @Override
  public void beforeEach(ExtensionContext context) {
    // Camunda Process Test resets the server too, but only logs a failure.
    onClose(context, server(context)::reset);
  }

  @Override
  public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
    return parameter.getParameter().getType() == Skep.class;
  }

  @Override
  public Skep resolveParameter(ParameterContext parameter, ExtensionContext context) {
    return server(context);
  }

  private static Skep server(ExtensionContext context) {
    return AnnotationSupport.findAnnotation(context.getTestClass(), SkepTest.class)
        .map(SharedServers::get)
        .orElseGet(() -> server(context.getParent().orElseThrow()));
  }

  private static void onClose(ExtensionContext context, Runnable action) {
    context.getStore(Namespace.create(SkepExtension.class)).put(action, new Cleanup(action));
  }

  /** JUnit 5.13 replaced the first interface with the second, and Spring Boot 3.5 has 5.12. */
  @SuppressWarnings("deprecation")
  private record Cleanup(Runnable action) implements CloseableResource, AutoCloseable {
    @Override
    public void close() {
      action.run();
    }
  }
}
