package skep.compat;

import jakarta.servlet.http.HttpServlet;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.io.OutputStream;
import java.util.Date;
import org.operaton.bpm.engine.impl.util.ClockUtil;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.web.servlet.ServletRegistrationBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** An unmodified Operaton, with one more endpoint that sets its clock. */
@Configuration(proxyBeanMethods = false)
@EnableAutoConfiguration
public class OperatonServer {
  /** Runs until the standard input closes, so that it cannot outlive the test. */
  public static void main(String[] arguments) throws IOException {
    var context = SpringApplication.run(OperatonServer.class, arguments);
    var port = context.getEnvironment().getProperty("local.server.port");
    System.out.println("Operaton is ready at http://127.0.0.1:" + port + "/engine-rest");
    System.in.transferTo(OutputStream.nullOutputStream());
    Runtime.getRuntime().halt(0);
  }

  @Bean
  ServletRegistrationBean<Clock> clockServlet() {
    return new ServletRegistrationBean<>(new Clock(), "/engine-rest/test-clock");
  }

  /** {@code PUT ?millis=N} pins the engine's clock. */
  static final class Clock extends HttpServlet {
    private static final long serialVersionUID = 1;

    @Override
    protected void doPut(HttpServletRequest request, HttpServletResponse response) {
      ClockUtil.setCurrentTime(new Date(Long.parseLong(request.getParameter("millis"))));
      response.setStatus(HttpServletResponse.SC_NO_CONTENT);
    }
  }
}
