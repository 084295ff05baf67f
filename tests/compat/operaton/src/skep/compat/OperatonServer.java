package skep.compat;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import jakarta.servlet.http.HttpServlet;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.ObjectOutputStream;
import java.io.OutputStream;
import java.util.Date;
import org.operaton.bpm.engine.impl.util.ClockUtil;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.web.servlet.ServletRegistrationBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** An unmodified Operaton, with endpoints that set its clock and serialize a value. */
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

  @Bean
  ServletRegistrationBean<Serialization> serializationServlet() {
    return new ServletRegistrationBean<>(new Serialization(), "/engine-rest/test-serialization");
  }

  /** {@code POST} of JSON returns its Java serialization, as a string of Base64. */
  static final class Serialization extends HttpServlet {
    private static final long serialVersionUID = 1;
    private static final ObjectMapper JSON =
        new ObjectMapper().enable(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS);

    @Override
    protected void doPost(HttpServletRequest request, HttpServletResponse response)
        throws IOException {
      var bytes = new ByteArrayOutputStream();
      try (var objects = new ObjectOutputStream(bytes)) {
        objects.writeObject(JSON.readValue(request.getInputStream(), Object.class));
      }
      JSON.writeValue(response.getOutputStream(), bytes.toByteArray());
    }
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
