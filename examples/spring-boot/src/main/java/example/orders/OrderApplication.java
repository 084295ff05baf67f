package example.orders;

import io.camunda.client.annotation.Deployment;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;

/** Deploys the order process and runs its job workers. */
@SpringBootApplication
@Deployment(resources = {"classpath*:processes/*.bpmn", "classpath*:processes/*.dmn"})
public class OrderApplication {
  public static void main(String[] arguments) {
    SpringApplication.run(OrderApplication.class, arguments);
  }
}
