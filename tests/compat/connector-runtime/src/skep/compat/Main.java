package skep.compat;

import static skep.compat.Checks.equal;

import io.camunda.client.CamundaClient;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.actuate.health.HealthEndpoint;
import org.springframework.boot.actuate.health.Status;
import org.springframework.boot.autoconfigure.SpringBootApplication;

/** Starts Camunda's connector runtime with the connectors of this package, and runs the checks. */
@SpringBootApplication(proxyBeanMethods = false)
public final class Main {
  private Main() {}

  public static void main(String[] arguments) {
    var checks = new Checks("");
    checks.check(
        "the runtime starts and stops",
        () -> {
          try (var runtime = SpringApplication.run(Main.class, arguments)) {
            var engine = new Engine(runtime.getBean(CamundaClient.class));
            new Outbound(engine).run(checks);
            new Inbound(engine).run(checks);
            new Documents(engine).run(checks);
            checks.check(
                "the runtime reports itself healthy",
                () -> equal(Status.UP, runtime.getBean(HealthEndpoint.class).health().getStatus()));
          }
        });
    Checks.end(checks);
  }
}
