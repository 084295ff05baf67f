package skep.exporter;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.camunda.zeebe.protocol.record.Record;
import io.camunda.zeebe.protocol.record.ValueTypeMapping;
import io.camunda.zeebe.protocol.record.intent.JobIntent;
import io.camunda.zeebe.protocol.record.value.BpmnElementType;
import io.camunda.zeebe.protocol.record.value.ClusterVariableRecordValue;
import io.camunda.zeebe.protocol.record.value.DeploymentRecordValue;
import io.camunda.zeebe.protocol.record.value.JobRecordValue;
import io.camunda.zeebe.protocol.record.value.ProcessInstanceRecordValue;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class PulledRecordTest {
  private static String line(Object valueType, Object intent, String value) {
    return "{'position':9007199254740993,'valueType':'%s','intent':'%s','value':%s}"
        .formatted(valueType, intent, value)
        .replace('\'', '"');
  }

  private static Record<?> decode(String line) {
    return PulledRecord.parse(line).decode().orElseThrow();
  }

  private static JobRecordValue job(String value) {
    return (JobRecordValue) decode(line("JOB", "CREATED", value)).getValue();
  }

  @Test
  void gettersReadTheFields() {
    var line = line("JOB", "CREATED", "{'retries':3,'variables':{'a':[1.5,null]},'extra':1}");
    var record = decode(line);
    assertEquals(9007199254740993L, record.getPosition());
    assertEquals(JobIntent.CREATED, record.getIntent());
    assertEquals(line, record.toJson());
    assertEquals(decode(line), record.copyOf());
    var job = (JobRecordValue) record.getValue();
    assertEquals(3, job.getRetries());
    assertEquals("{a=[1.5, null]}", job.getVariables().toString());
  }

  @Test
  void readsNestedObjectsAndBytes() {
    var line = line("DEPLOYMENT", "CREATED", "{'resources':[{'resource':'AQI='}]}");
    var deployment = (DeploymentRecordValue) decode(line).getValue();
    assertArrayEquals(new byte[] {1, 2}, deployment.getResources().getFirst().getResource());
  }

  @Test
  void readsAMapFromJsonText() {
    var line = line("CLUSTER_VARIABLE", "CREATED", "{'metadata':'{\\'a\\':1}'}");
    var variable = (ClusterVariableRecordValue) decode(line).getValue();
    assertEquals(Map.of("a", 1), variable.getMetadata());
  }

  @Test
  void missingFieldsAreEmpty() {
    var job = job("{'result':null}");
    assertEquals(-1, job.getDeadline());
    assertEquals("", job.getWorker());
    assertEquals(Map.of(), job.getCustomHeaders());
    assertFalse(job.getResult().isDenied());
  }

  @Test
  void anUnknownEnumValueIsUnspecifiedOrAnError() {
    var value = "{'bpmnElementType':'NEW','elementInstancePath':[[1,2]]}";
    var line = line("PROCESS_INSTANCE", "ELEMENT_ACTIVATED", value);
    var element = (ProcessInstanceRecordValue) decode(line).getValue();
    assertEquals(BpmnElementType.UNSPECIFIED, element.getBpmnElementType());
    assertEquals(List.of(List.of(1L, 2L)), element.getElementInstancePath());
    var error = assertThrows(HostException.class, job("{'jobKind':'NEW'}")::getJobKind);
    assertTrue(error.getMessage().contains("JobRecordValue.jobKind has the unknown value NEW"));
  }

  @Test
  void aFieldOfAnotherTypeIsAnError() {
    assertThrows(HostException.class, job("{'retries':'many'}")::getRetries);
    assertThrows(HostException.class, job("{'retries':4294967296}")::getRetries);
  }

  @Test
  void skipsAnUnknownValueTypeOrIntent() {
    assertTrue(PulledRecord.parse(line("NEW", "CREATED", "{}")).decode().isEmpty());
    assertTrue(PulledRecord.parse(line("JOB", "NEW", "{}")).decode().isEmpty());
  }

  @Test
  void jacksonCanSerializeEveryValueType() throws Exception {
    for (var type : ValueTypeMapping.getAcceptedValueTypes()) {
      var intent = ValueTypeMapping.get(type).getIntentClass().getEnumConstants()[0];
      var record = decode(line(type, intent, "{}"));
      assertEquals("{}", record.getValue().toJson());
      var json = JsonProxy.JSON.readTree(JsonProxy.JSON.writeValueAsString(record));
      assertEquals(type.name(), json.get("valueType").asText());
    }
  }
}
