package skep.junit;

import io.camunda.client.CamundaClient;
import io.camunda.process.test.api.CamundaProcessTestExtension;
import io.camunda.process.test.api.CamundaProcessTestRuntimeMode;
import java.util.List;
import org.junit.jupiter.api.extension.ExtensionContext;

/** Points {@code CamundaProcessTest} at a server. */
final class PlainProcessTest {
  private PlainProcessTest() {}

  static void connect(ExtensionContext context, Skep skep) {
    for (var extension : registeredExtensions(context)) {
      ((CamundaProcessTestExtension) extension)
          .withRuntimeMode(CamundaProcessTestRuntimeMode.REMOTE)
          .withRemoteCamundaMonitoringApiAddress(skep.managementAddress())
          .withRemoteCamundaClientBuilderFactory(
              () ->
                  CamundaClient.newClientBuilder()
                      .grpcAddress(skep.grpcAddress())
                      .restAddress(skep.restAddress()));
    }
  }

  /**
   * Uses reflection: the annotation's only configuration is a static file, which cannot have free
   * ports, and JUnit has no API to look up another extension.
   */
  private static List<?> registeredExtensions(ExtensionContext context) {
    try {
      var invoker = context.getExecutableInvoker();
      var field = invoker.getClass().getDeclaredField("extensionRegistry");
      field.setAccessible(true);
      var lookup = field.getType().getMethod("getExtensions", Class.class);
      return (List<?>) lookup.invoke(field.get(invoker), CamundaProcessTestExtension.class);
    } catch (ReflectiveOperationException error) {
      throw new IllegalStateException(
          "@SkepTest does not support this JUnit version. Use Skep.start and the remote mode.",
          error);
    }
  }
}
