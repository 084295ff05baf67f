package skep.junit;

import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.ResourceLock;

/**
 * Runs a test class against a server that is reset after each test, and resolves {@link Skep}
 * parameters. {@code CamundaProcessTest} and {@code CamundaSpringProcessTest} use that server.
 * A failed test prints the server's report.
 *
 * <p>Each Spring context has a server of its own. Other classes with equal settings share one per
 * JVM. All run sequentially within a JVM.
 */
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@Inherited
@ExtendWith(SkepExtension.class)
@ResourceLock("skep.junit")
public @interface SkepTest {
  /** More flags for {@code skep serve}. */
  String[] flags() default {};

  /** The server's environment variables, as {@code NAME=value}. */
  String[] env() default {};
}
