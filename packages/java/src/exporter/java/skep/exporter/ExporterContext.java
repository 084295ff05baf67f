package skep.exporter;

import io.camunda.zeebe.exporter.api.context.Configuration;
import io.camunda.zeebe.exporter.api.context.Context;
import io.camunda.zeebe.protocol.record.Record;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.InstantSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The argument of an exporter's {@code configure}. It keeps the record filter. */
final class ExporterContext implements Context {
  private final int partition;
  private final HostConfig config;
  private final MeterRegistry meters = new SimpleMeterRegistry();
  private volatile RecordFilter filter;

  ExporterContext(int partition, HostConfig config) {
    this.partition = partition;
    this.config = config;
  }

  boolean accepts(Record<?> record) {
    var filter = this.filter;
    return filter == null
        || filter.acceptType(record.getRecordType())
            && filter.acceptValue(record.getValueType())
            && filter.acceptIntent(record.getIntent())
            && filter.acceptRecord(record);
  }

  @Override
  public void setFilter(RecordFilter filter) {
    this.filter = filter;
  }

  @Override
  public Configuration getConfiguration() {
    return new ExporterArguments(config.id(), config.args());
  }

  @Override
  public int getPartitionId() {
    return partition;
  }

  @Override
  public Logger getLogger() {
    return LoggerFactory.getLogger(config.className());
  }

  @Override
  public MeterRegistry getMeterRegistry() {
    return meters;
  }

  @Override
  public InstantSource clock() {
    return InstantSource.system();
  }

  @Override
  public String getPhysicalTenantId() {
    return "default";
  }

  /** The management port does not report it. */
  @Override
  public String getClusterId() {
    return "";
  }

  @Override
  public String getLicenseKey() {
    return null;
  }
}
