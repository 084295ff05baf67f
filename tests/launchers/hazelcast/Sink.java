import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.Empty;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import com.hazelcast.config.Config;
import com.hazelcast.core.Hazelcast;
import io.zeebe.exporter.proto.Schema;

/** A Hazelcast member on loopback. It prints its port, and then each exported record. */
void main() throws Exception {
  var config = new Config();
  config.setProperty("hazelcast.phone.home.enabled", "false");
  config.setProperty("hazelcast.socket.bind.any", "false");
  config.setProperty("hazelcast.logging.type", "none");
  config.getRingbufferConfig("zeebe").setCapacity(1_000_000);
  var network = config.getNetworkConfig().setPort(0);
  network.getInterfaces().setEnabled(true).addInterface("127.0.0.1");
  network.getJoin().getAutoDetectionConfig().setEnabled(false);
  network.getJoin().getMulticastConfig().setEnabled(false);

  var member = Hazelcast.newHazelcastInstance(config);
  IO.println("port=" + member.getCluster().getLocalMember().getAddress().getPort());
  var ring = member.<byte[]>getRingbuffer("zeebe");
  for (var sequence = 0L; ; sequence++) {
    var item = ring.readOne(sequence);
    IO.println(item[0] == '{' ? new String(item, UTF_8) : protobufText(item));
  }
}

String protobufText(byte[] item) throws Exception {
  var any = Schema.Record.parseFrom(item).getRecord();
  // The exporter writes this for a value type that is newer than itself.
  if (any.is(Empty.class)) {
    return "Empty";
  }
  var name = any.getTypeUrl().replaceFirst(".*\\.", "");
  var type = Class.forName(Schema.class.getName() + "$" + name).asSubclass(Message.class);
  return name + " " + TextFormat.shortDebugString(any.unpack(type));
}
