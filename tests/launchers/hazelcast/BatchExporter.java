import io.camunda.zeebe.exporter.api.Exporter;
import io.camunda.zeebe.exporter.api.context.Context;
import io.camunda.zeebe.exporter.api.context.Controller;
import io.camunda.zeebe.protocol.record.Record;
import java.util.ArrayList;
import java.util.List;

/** Flushes to standard output when it has `size` records, and never on a timer. */
public final class BatchExporter implements Exporter {
  private final List<String> buffer = new ArrayList<>();
  private Controller controller;
  private int size;

  @Override
  public void configure(Context context) {
    size = (int) context.getConfiguration().getArguments().get("size");
  }

  @Override
  public void open(Controller controller) {
    this.controller = controller;
  }

  @Override
  public void export(Record<?> record) {
    buffer.add(record.toJson());
    if (buffer.size() == size) {
      buffer.forEach(IO::println);
      buffer.clear();
      controller.updateLastExportedRecordPosition(record.getPosition());
    } else {
      IO.println("buffered " + record.toJson());
    }
  }
}
