import java.io.IOException;
import java.lang.instrument.ClassFileTransformer;
import java.lang.instrument.Instrumentation;
import java.security.ProtectionDomain;
import java.util.Set;
import org.apache.xbean.asm9.ClassReader;
import org.apache.xbean.asm9.ClassVisitor;
import org.apache.xbean.asm9.ClassWriter;
import org.apache.xbean.asm9.Label;
import org.apache.xbean.asm9.MethodVisitor;
import org.apache.xbean.asm9.Opcodes;

/** A Java agent that inserts the calls of {@link Probes} into the plugin's classes. */
public final class ProbeAgent implements ClassFileTransformer {
  static Instrumentation instrumentation;

  /** The JVM ignores a transformer's errors, and would load the class without probes. */
  static volatile Throwable error;

  private final EntryPoints entryPoints;

  private ProbeAgent(EntryPoints entryPoints) {
    this.entryPoints = entryPoints;
  }

  public static void premain(String pluginJar, Instrumentation jvm) throws IOException {
    instrumentation = jvm;
    Plugin.ownsClass(""); // A transformer can't load a class that it needs to examine that class.
    jvm.addTransformer(new ProbeAgent(new EntryPoints(pluginJar)));
  }

  @Override
  public byte[] transform(
      ClassLoader loader, String name, Class<?> redefined, ProtectionDomain domain, byte[] code) {
    if (name == null || !Plugin.ownsClass(name)) {
      return null;
    }
    try {
      return instrument(new ClassReader(code));
    } catch (RuntimeException | LinkageError e) {
      error = e;
      return null;
    }
  }

  private byte[] instrument(ClassReader type) {
    Set<String> foreign = EntryPoints.foreignMethods(type);
    String className = Plugin.withoutPackage(type.getClassName());
    ClassWriter writer = new ClassWriter(ClassWriter.COMPUTE_MAXS);
    type.accept(
        new ClassVisitor(Opcodes.ASM9, writer) {
          @Override
          public MethodVisitor visitMethod(
              int access, String name, String descriptor, String signature, String[] throwables) {
            MethodVisitor next = super.visitMethod(access, name, descriptor, signature, throwables);
            boolean isMethod = !name.startsWith("<");
            boolean isOverride = isMethod && foreign.contains(name + descriptor);
            boolean isLambda = isMethod && entryPoints.isLambdaTarget(name + descriptor);
            return new Rewriter(next, className, name, isOverride, isOverride || isLambda);
          }
        },
        0);
    return writer.toByteArray();
  }

  private static final class Rewriter extends MethodVisitor {
    private final String method;
    private final String site;
    private final boolean isOverride;
    private final boolean isEntry;
    private final Label body = new Label();
    private boolean hasUnlocked;

    Rewriter(MethodVisitor next, String type, String method, boolean isOverride, boolean isEntry) {
      super(Opcodes.ASM9, next);
      this.method = method;
      this.isOverride = isOverride;
      this.isEntry = isEntry;
      site = type + "." + method;
    }

    @Override
    public void visitCode() {
      super.visitCode();
      if (isEntry) {
        super.visitLdcInsn(site);
        super.visitInsn(isOverride ? Opcodes.ICONST_1 : Opcodes.ICONST_0);
        probe("enter", "(Ljava/lang/String;Z)V");
        super.visitLabel(body);
      }
    }

    @Override
    public void visitInsn(int opcode) {
      if (isEntry && opcode >= Opcodes.IRETURN && opcode <= Opcodes.RETURN) {
        probe("exit", "()V");
      } else if (opcode == Opcodes.MONITORENTER) {
        super.visitInsn(Opcodes.DUP);
        super.visitLdcInsn(site);
        probe("lock", "(Ljava/lang/Object;Ljava/lang/String;)V");
      }
      hasUnlocked = opcode == Opcodes.MONITOREXIT;
      super.visitInsn(opcode);
    }

    /**
     * The range of a synchronized block's handler ends with a label after MONITOREXIT. A probe
     * within that range would keep the JIT from compiling the method.
     */
    @Override
    public void visitLabel(Label label) {
      super.visitLabel(label);
      if (hasUnlocked) {
        hasUnlocked = false;
        probe("unlock", "()V");
      }
    }

    /** An override delegates to Spark through {@code super}, or through an object that it wraps. */
    @Override
    public void visitMethodInsn(
        int opcode, String owner, String name, String descriptor, boolean isInterface) {
      boolean isSuperCall = opcode == Opcodes.INVOKESPECIAL && !name.equals("<init>");
      boolean delegates =
          owner.startsWith("org/apache/spark/")
              && !Plugin.ownsClass(owner)
              && (isSuperCall || isOverride && name.equals(method));
      if (delegates) {
        probe("pause", "()V");
      }
      super.visitMethodInsn(opcode, owner, name, descriptor, isInterface);
      if (delegates) {
        probe("resume", "()V");
      }
    }

    /** Adds the handler for exceptions last, so that the method's own handlers take precedence. */
    @Override
    public void visitMaxs(int maxStack, int maxLocals) {
      if (isEntry) {
        Label handler = new Label();
        super.visitTryCatchBlock(body, handler, handler, null);
        super.visitLabel(handler);
        super.visitFrame(Opcodes.F_FULL, 0, null, 1, new Object[] {"java/lang/Throwable"});
        probe("exit", "()V");
        super.visitInsn(Opcodes.ATHROW);
      }
      super.visitMaxs(maxStack, maxLocals);
    }

    private void probe(String name, String descriptor) {
      super.visitMethodInsn(Opcodes.INVOKESTATIC, "Probes", name, descriptor, false);
    }
  }
}
