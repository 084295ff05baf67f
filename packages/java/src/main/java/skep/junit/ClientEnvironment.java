package skep.junit;

import static org.junit.platform.commons.support.ReflectionSupport.findMethod;
import static org.junit.platform.commons.support.ReflectionSupport.invokeMethod;
import static org.junit.platform.commons.support.ReflectionSupport.tryToLoadClass;

import java.util.ArrayList;
import java.util.List;

/**
 * Hides CAMUNDA_* and ZEEBE_* from the Java clients. They prefer these variables to an explicit
 * address, so a test would deploy to the developer's real cluster. Camunda Process Test has no
 * setting against that.
 */
final class ClientEnvironment {
  /** Each client reads its own, mutable copy of the environment. */
  private static final List<String> COPIES =
      List.of(
          "io.camunda.client.impl.util.Environment",
          "io.camunda.zeebe.client.impl.util.Environment");

  private ClientEnvironment() {}

  /** Returns the action that restores the variables. */
  static Runnable hide() {
    var undo = new ArrayList<Runnable>();
    for (var name : System.getenv().keySet()) {
      if (name.startsWith("CAMUNDA_") || name.startsWith("ZEEBE_")) {
        COPIES.forEach(copy -> tryToLoadClass(copy).ifSuccess(type -> undo.add(hide(type, name))));
      }
    }
    return () -> undo.forEach(Runnable::run);
  }

  private static Runnable hide(Class<?> type, String name) {
    var copy = invokeMethod(findMethod(type, "system").orElseThrow(), null);
    var value = invokeMethod(findMethod(type, "get", String.class).orElseThrow(), copy, name);
    var put = findMethod(type, "put", String.class, String.class).orElseThrow();
    invokeMethod(put, copy, name, null);
    return () -> invokeMethod(put, copy, name, value);
  }
}
