import org.apache.kafka.connect.cli.ConnectDistributed;
import org.eclipse.jetty.util.component.AbstractLifeCycle;
import org.eclipse.jetty.util.thread.ShutdownThread;

/**
 * Runs a Kafka Connect worker without Jetty's shutdown hook.
 *
 * <p>The hooks of Connect and Jetty both stop the REST server. If Connect's hook begins first, Jetty's hook destroys
 * the server before its thread pool has stopped, and Connect waits for that pool forever.
 */
class ConnectWorker {
  public static void main(String[] args) {
    // Jetty installs its hook only at the first registration, so the REST server does not install it again.
    ShutdownThread.register(new AbstractLifeCycle() {});
    if (!Runtime.getRuntime().removeShutdownHook(ShutdownThread.getInstance())) {
      throw new IllegalStateException("Jetty installed no shutdown hook; check whether ConnectWorker is still needed");
    }
    ConnectDistributed.main(args);
  }
}
