package skep.junit;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.platform.commons.support.HierarchyTraversalMode;
import org.junit.platform.commons.support.ReflectionSupport;

/** Access to the state of JUnit and Camunda Process Test, where they have no API for it. */
final class Reflection {
  private Reflection() {}

  /** The registered extensions of this class, which need not be on the class path. */
  static List<?> extensions(ExtensionContext context, String className) {
    return ReflectionSupport.tryToLoadClass(className)
        .toOptional()
        .<List<?>>map(
            type -> {
              var registry = get(context.getExecutableInvoker(), "extensionRegistry");
              var lookup =
                  ReflectionSupport.findMethod(registry.getClass(), "getExtensions", Class.class)
                      .orElseThrow(() -> unsupported(registry, "getExtensions", null));
              return (List<?>) ReflectionSupport.invokeMethod(lookup, registry, type);
            })
        .orElse(List.of());
  }

  static boolean has(Object owner, String name) {
    return find(owner, name).isPresent();
  }

  static Object get(Object owner, String name) {
    try {
      return field(owner, name).get(owner);
    } catch (IllegalAccessException error) {
      throw unsupported(owner, name, error);
    }
  }

  static void set(Object owner, String name, Object value) {
    try {
      field(owner, name).set(owner, value);
    } catch (IllegalAccessException error) {
      throw unsupported(owner, name, error);
    }
  }

  /** A shallow copy of the fields that {@code type} declares. */
  static <T> void copy(Class<T> type, T from, T to) {
    for (var field : type.getDeclaredFields()) {
      if (!Modifier.isStatic(field.getModifiers())) {
        set(to, field.getName(), get(from, field.getName()));
      }
    }
  }

  private static Field field(Object owner, String name) {
    var field = find(owner, name).orElseThrow(() -> unsupported(owner, name, null));
    field.setAccessible(true);
    return field;
  }

  private static Optional<Field> find(Object owner, String name) {
    return ReflectionSupport.findFields(
            owner.getClass(), it -> it.getName().equals(name), HierarchyTraversalMode.BOTTOM_UP)
        .stream()
        .findFirst();
  }

  private static IllegalStateException unsupported(Object owner, String name, Exception cause) {
    return new IllegalStateException(
        "@SkepTest does not support this version of %s: it needs %s. Use Skep.start and the remote mode."
            .formatted(owner.getClass().getName(), name),
        cause);
  }
}
