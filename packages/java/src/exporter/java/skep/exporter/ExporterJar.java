package skep.exporter;

import io.camunda.zeebe.exporter.api.Exporter;
import java.io.IOException;
import java.lang.reflect.Constructor;
import java.lang.reflect.InvocationTargetException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Supplier;
import java.util.jar.JarFile;

/** A child-first class loader, so that an exporter uses the library versions in its own jar. */
final class ExporterJar extends URLClassLoader {
  /** Packages whose types cross between host and exporter, even if the jar has a copy. */
  private static final List<String> SHARED =
      List.of(
          "io.camunda.zeebe.exporter.api.",
          "io.camunda.zeebe.protocol.",
          "io.micrometer.",
          "org.slf4j.",
          "com.fasterxml.jackson.annotation.");

  static {
    registerAsParallelCapable();
  }

  private ExporterJar(Path jar) throws IOException {
    super(new URL[] {jar.toUri().toURL()}, ExporterJar.class.getClassLoader());
  }

  /** Returns a factory of exporters. Without a jar, the class comes from the class path. */
  static Supplier<Exporter> load(Path jar, String className) {
    try {
      var loader = jar == null ? ExporterJar.class.getClassLoader() : open(jar);
      var type = Class.forName(className, false, loader);
      if (!Exporter.class.isAssignableFrom(type)) {
        throw new HostException(
            className + " does not implement " + Exporter.class.getName() + "; check `class-name`");
      }
      var constructor = type.asSubclass(Exporter.class).getConstructor();
      return () -> create(constructor);
    } catch (ClassNotFoundException _) {
      throw new HostException(
          (jar == null ? "the class path" : jar) + " has no class " + className
              + "; check `class-name` and `jar-path`");
    } catch (NoSuchMethodException _) {
      throw new HostException(className + " needs a public constructor without parameters");
    } catch (LinkageError error) {
      throw incompatible(error);
    }
  }

  static HostException incompatible(LinkageError error) {
    return new HostException(
        "the exporter cannot be linked: " + error + ". Put the libraries that its jar lacks on the"
            + " class path, or use a release for the exporter API 8.10",
        error);
  }

  private static ClassLoader open(Path jar) {
    // A class loader ignores a file that it cannot read.
    try (var _ = new JarFile(jar.toFile())) {
      return new ExporterJar(jar);
    } catch (IOException error) {
      throw new HostException("cannot read the jar " + jar + "; check `jar-path`: " + error);
    }
  }

  private static Exporter create(Constructor<? extends Exporter> constructor) {
    // This is the exporter's own thread, and its libraries look for resources through the loader.
    Thread.currentThread().setContextClassLoader(constructor.getDeclaringClass().getClassLoader());
    try {
      return constructor.newInstance();
    } catch (ReflectiveOperationException error) {
      var cause = error instanceof InvocationTargetException ? error.getCause() : error;
      throw cause instanceof LinkageError it
          ? incompatible(it)
          : new HostException("cannot create a " + constructor.getName() + ": " + cause, cause);
    }
  }

  @Override
  protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
    synchronized (getClassLoadingLock(name)) {
      var loaded = findLoadedClass(name);
      if (loaded != null) {
        return loaded;
      }
      var isShared = SHARED.stream().anyMatch(name::startsWith);
      try {
        return (isShared ? getParent() : getPlatformClassLoader()).loadClass(name);
      } catch (ClassNotFoundException _) {
        var isInJar = findResource(name.replace('.', '/') + ".class") != null;
        return isInJar ? findClass(name) : getParent().loadClass(name);
      }
    }
  }

  @Override
  public URL getResource(String name) {
    var own = findResource(name);
    return own == null ? super.getResource(name) : own;
  }
}
