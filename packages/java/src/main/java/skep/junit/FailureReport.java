package skep.junit;

import java.util.List;
import org.opentest4j.TestAbortedException;

/** Prints the servers' reports at the first failure of a test, before a reset deletes the data. */
final class FailureReport {
  private final String test;
  private final List<Skep> servers;
  private boolean isPrinted;

  FailureReport(String test, List<Skep> servers) {
    this.test = test;
    this.servers = servers;
  }

  void print(Throwable failure) {
    if (isPrinted || failure instanceof TestAbortedException) {
      return;
    }
    isPrinted = true;
    for (var skep : servers) {
      try {
        System.out.println("Skep after the failure of " + test + ":\n" + skep.report());
      } catch (RuntimeException error) {
        Log.warn("No report for " + test + ": " + error.getMessage());
      }
    }
  }
}
