import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Collections;
import java.util.HashSet;
import java.util.Set;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import org.apache.xbean.asm9.ClassReader;
import org.apache.xbean.asm9.ClassVisitor;
import org.apache.xbean.asm9.Handle;
import org.apache.xbean.asm9.MethodVisitor;
import org.apache.xbean.asm9.Opcodes;
import org.apache.xbean.asm9.Type;

/**
 * Finds the plugin's methods that other code can call: overrides of foreign methods, and the
 * targets of lambdas that implement a foreign interface. The other methods need no probe. A method
 * is identified by its name followed by its descriptor.
 */
final class EntryPoints {
  private final Set<String> lambdaTargets = new HashSet<>();

  EntryPoints(String jarPath) throws IOException {
    try (JarFile jar = new JarFile(jarPath)) {
      for (JarEntry entry : Collections.list(jar.entries())) {
        if (entry.getName().endsWith(".class") && Plugin.ownsClass(entry.getName())) {
          try (InputStream code = jar.getInputStream(entry)) {
            new ClassReader(code).accept(new LambdaFinder(), ClassReader.SKIP_DEBUG);
          }
        }
      }
    }
  }

  /** Ignores the class, because a method reference can name a method that is overridden. */
  boolean isLambdaTarget(String method) {
    return lambdaTargets.contains(method);
  }

  /** Returns the methods of the class's foreign supertypes, except those of Object. */
  static Set<String> foreignMethods(ClassReader type) {
    Set<String> methods = new HashSet<>();
    addMethods(type, methods);
    return methods;
  }

  private static void addMethods(ClassReader type, Set<String> methods) {
    if (type.getSuperName() == null) {
      return;
    }
    if (!Plugin.ownsClass(type.getClassName())) {
      type.accept(
          new ClassVisitor(Opcodes.ASM9) {
            @Override
            public MethodVisitor visitMethod(
                int access, String name, String descriptor, String signature, String[] throwables) {
              if ((access & (Opcodes.ACC_STATIC | Opcodes.ACC_PRIVATE)) == 0) {
                methods.add(name + descriptor);
              }
              return null;
            }
          },
          ClassReader.SKIP_CODE);
    }
    addMethods(read(type.getSuperName()), methods);
    for (String name : type.getInterfaces()) {
      addMethods(read(name), methods);
    }
  }

  private static ClassReader read(String name) {
    try {
      return new ClassReader(name);
    } catch (IOException e) {
      throw new UncheckedIOException(name, e);
    }
  }

  private final class LambdaFinder extends ClassVisitor {
    LambdaFinder() {
      super(Opcodes.ASM9);
    }

    @Override
    public MethodVisitor visitMethod(
        int access, String name, String descriptor, String signature, String[] throwables) {
      return new MethodVisitor(Opcodes.ASM9) {
        @Override
        public void visitInvokeDynamicInsn(
            String method, String factory, Handle bootstrap, Object... arguments) {
          if (bootstrap.getOwner().equals("java/lang/invoke/LambdaMetafactory")
              && !Plugin.ownsClass(Type.getReturnType(factory).getClassName())) {
            Handle target = (Handle) arguments[1];
            if (Plugin.ownsClass(target.getOwner())) {
              lambdaTargets.add(target.getName() + target.getDesc());
            }
          }
        }
      };
    }
  }
}
