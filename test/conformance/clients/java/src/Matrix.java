import static java.nio.charset.StandardCharsets.UTF_8;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.Watch;
import io.etcd.jetcd.lease.LeaseKeepAliveResponse;
import io.etcd.jetcd.options.PutOption;
import io.etcd.jetcd.support.Observers;
import java.io.File;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** Drives jetcd. test/clients/drivers.ts describes the input and the output. */
public final class Matrix {
  public static void main(String[] args) throws Exception {
    for (String place : System.getenv("PLACES").split(" ")) {
      drive(place.split("=")[0], place.split("=")[1].split(","));
    }
  }

  private static void drive(String place, String[] urls) throws Exception {
    var builder = Client.builder().endpoints(urls);
    String tls = System.getenv("TLS_DIR");
    if (tls != null) {
      builder.authority("localhost").sslContext(ssl -> ssl
          .trustManager(new File(tls, "ca.crt"))
          .keyManager(new File(tls, "tls.crt"), new File(tls, "tls.key")));
    }
    Client client = builder.build();
    long lease = client.getLeaseClient().grant(millis("TTL_SECONDS") / 1000).get().getID();
    client.getLeaseClient().keepAlive(lease, Observers.<LeaseKeepAliveResponse>builder()
        .onCompleted(() -> report(place + " lease lost"))
        .build());
    client.getWatchClient().watch(bytes(System.getenv("SIGNAL_KEY")), Watch.listener(
        response -> response.getEvents().forEach(
            event -> report(place + " watch ok " + event.getKeyValue().getValue().toString(UTF_8))),
        error -> System.err.println(place + " watch: " + error),
        () -> report(place + " watch lost")));
    PutOption option = PutOption.builder().withLeaseId(lease).build();
    repeat(place + " write",
        () -> client.getKVClient().put(bytes("jetcd/" + place), bytes("value"), option));
    repeat(place + " lease", () -> client.getLeaseClient().keepAliveOnce(lease));
  }

  private static void repeat(String action, Supplier<Future<?>> call) {
    new Thread(() -> {
      try {
        for (; ; Thread.sleep(millis("INTERVAL_SECONDS"))) attempt(action, call);
      } catch (InterruptedException error) {
        throw new IllegalStateException(error);
      }
    }).start();
  }

  private static void attempt(String action, Supplier<Future<?>> call) {
    long beganMs = System.currentTimeMillis();
    try {
      call.get().get(millis("TIMEOUT_SECONDS"), TimeUnit.MILLISECONDS);
      report(action + " ok");
    } catch (Exception error) {
      report(action + " failed " + (System.currentTimeMillis() - beganMs) + " " + error);
    }
  }

  private static void report(String line) {
    System.out.println(line.replace('\n', ' '));
  }

  private static long millis(String variable) {
    return Math.round(1000 * Double.parseDouble(System.getenv(variable)));
  }

  private static ByteSequence bytes(String text) {
    return ByteSequence.from(text, UTF_8);
  }
}
