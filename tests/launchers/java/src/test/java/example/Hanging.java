package example;

import org.junit.jupiter.api.Test;
import skep.junit.SkepTest;

@SkepTest
class Hanging {
  @Test
  void hangs() throws InterruptedException {
    System.out.println("runner=" + ProcessHandle.current().pid());
    Thread.currentThread().join();
  }
}
