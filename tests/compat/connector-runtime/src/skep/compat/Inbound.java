package skep.compat;

import static java.util.concurrent.TimeUnit.SECONDS;
import static skep.compat.Checks.PATIENCE;
import static skep.compat.Checks.equal;
import static skep.compat.Checks.isTrue;

import io.camunda.connector.api.annotation.FEEL;
import io.camunda.connector.api.annotation.InboundConnector;
import io.camunda.connector.api.inbound.CorrelationRequest;
import io.camunda.connector.api.inbound.CorrelationResult;
import io.camunda.connector.api.inbound.CorrelationResult.Success;
import io.camunda.connector.api.inbound.InboundConnectorContext;
import io.camunda.connector.api.inbound.InboundConnectorExecutable;
import io.camunda.connector.api.inbound.InboundIntermediateConnectorContext;
import io.camunda.zeebe.model.bpmn.Bpmn;
import io.camunda.zeebe.model.bpmn.builder.AbstractFlowNodeBuilder;
import io.camunda.zeebe.model.bpmn.builder.StartEventBuilder;
import io.camunda.zeebe.model.bpmn.instance.zeebe.ZeebeProperties;
import io.camunda.zeebe.model.bpmn.instance.zeebe.ZeebeProperty;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.springframework.context.annotation.Scope;
import org.springframework.stereotype.Component;

/** Checks of inbound connectors, which the runtime discovers by searching deployed models. */
record Inbound(Engine engine) {
  private static final String LISTENER = "skep:listener:1";
  private static final String POLLER = "skep:poller:1";

  /** By process definition key. */
  private static final Map<Long, CompletableFuture<Activation>> ACTIVATIONS =
      new ConcurrentHashMap<>();

  private record Activation(InboundConnectorContext context, CompletableFuture<Void> ended) {
    CorrelationResult emit(String order) {
      var request = CorrelationRequest.builder().variables(Map.of("order", order)).build();
      return context.correlate(request);
    }

    void emit(String order, Class<? extends CorrelationResult> expected) {
      var result = emit(order);
      isTrue(expected.isInstance(result), "the correlation gave " + result);
    }
  }

  /** Hands its context to the checks, which emit the events. */
  @Component
  @Scope("prototype")
  @InboundConnector(name = "Listener", type = LISTENER)
  public static final class Listener
      implements InboundConnectorExecutable<InboundConnectorContext> {
    private final CompletableFuture<Void> ended = new CompletableFuture<>();

    @Override
    public void activate(InboundConnectorContext context) {
      var definition = context.getDefinition().elements().getFirst().processDefinitionKey();
      activation(definition).complete(new Activation(context, ended));
    }

    @Override
    public void deactivate() {
      ended.complete(null);
    }
  }

  /** A listener whose context can list the instances that wait at its element. */
  @Component
  @Scope("prototype")
  @InboundConnector(name = "Poller", type = POLLER)
  public static final class Poller
      implements InboundConnectorExecutable<InboundIntermediateConnectorContext> {
    private final Listener listener = new Listener();

    @Override
    public void activate(InboundIntermediateConnectorContext context) {
      listener.activate(context);
    }

    @Override
    public void deactivate() {
      listener.deactivate();
    }
  }

  /** The poller's property, which the runtime evaluates over an instance's variables. */
  record Polled(@FEEL String subject) {}

  void run(Checks checks) {
    checks.check("inbound: a start event creates an instance", this::startEvent);
    checks.check("inbound: a message start event drops a repeated message id", this::messageStart);
    checks.check("inbound: an intermediate catch event correlates by key", this::catchEvent);
    checks.check("inbound: a polling connector reads the waiting instances", this::polling);
    checks.check("inbound: a new version replaces the listener", this::newVersion);
  }

  private void startEvent() throws Exception {
    var definition = deploy(process(Engine.uniqueId()), LISTENER);
    awaitActivation(definition).emit("a", Success.ProcessInstanceCreated.class);
    equal("\"a\"", engine.awaitVariable(engine.awaitInstance(definition), "received"));
  }

  private void messageStart() throws Exception {
    var definition = deploy(process(Engine.uniqueId()).message(Engine.uniqueId()), LISTENER);
    var listener = awaitActivation(definition);
    listener.emit("a", Success.MessagePublished.class);
    equal("\"a\"", engine.awaitVariable(engine.awaitInstance(definition), "received"));
    // The runtime recognises a duplicate only over gRPC. Over REST it passes the 409 on.
    var repeated = listener.emit("a");
    isTrue(
        repeated instanceof Success.MessageAlreadyCorrelated
            || repeated.toString().contains("ALREADY_EXISTS"),
        "the repeated correlation gave " + repeated);
  }

  private void catchEvent() throws Exception {
    var definition = deployCatchEvent(LISTENER);
    var first = engine.start(definition, Map.of("orderId", "a"));
    var second = engine.start(definition, Map.of("orderId", "b"));
    var listener = awaitActivation(definition);
    listener.emit("b", Success.MessagePublished.class);
    equal("\"b\"", engine.awaitVariable(second, "received"));
    listener.emit("a", Success.MessagePublished.class);
    equal("\"a\"", engine.awaitVariable(first, "received"));
  }

  private void polling() throws Exception {
    var definition = deployCatchEvent(POLLER);
    var instance = engine.start(definition, Map.of("orderId", "a"));
    var context = (InboundIntermediateConnectorContext) awaitActivation(definition).context();
    var waiting = context.getProcessInstanceContexts();
    equal(1, waiting.size());
    equal("a", waiting.getFirst().bind(Polled.class).subject());
    waiting.getFirst().correlate(Map.of("order", "a"));
    equal("\"a\"", engine.awaitVariable(instance, "received"));
  }

  private void newVersion() throws Exception {
    var id = Engine.uniqueId();
    var old = awaitActivation(deploy(process(id).name("first"), LISTENER));
    var definition = deploy(process(id).name("second"), LISTENER);
    awaitActivation(definition).emit("a", Success.ProcessInstanceCreated.class);
    engine.awaitInstance(definition);
    old.ended().get(PATIENCE.toSeconds(), SECONDS);
  }

  private long deployCatchEvent(String type) {
    var id = Engine.uniqueId();
    var event = process(id).intermediateCatchEvent();
    return deploy(event.message(it -> it.name(id).zeebeCorrelationKeyExpression("orderId")), type);
  }

  /** Makes the event an inbound connector and deploys its model. */
  private long deploy(AbstractFlowNodeBuilder<?, ?> event, String type) {
    var model = event.endEvent().done();
    var properties = model.newInstance(ZeebeProperties.class);
    var values =
        Map.of(
            "inbound.type", type,
            "subject", "=orderId",
            "correlationKeyExpression", "=order",
            "messageIdExpression", "=order",
            "messageTtl", "PT1M",
            "resultExpression", "={received: order}");
    values.forEach(
        (name, value) -> {
          var property = model.newInstance(ZeebeProperty.class);
          property.setName(name);
          property.setValue(value);
          properties.addChildElement(property);
        });
    event.addExtensionElement(properties);
    return engine.deploy(model);
  }

  private static StartEventBuilder process(String id) {
    return Bpmn.createExecutableProcess(id).startEvent();
  }

  private static CompletableFuture<Activation> activation(long definition) {
    return ACTIVATIONS.computeIfAbsent(definition, key -> new CompletableFuture<>());
  }

  private static Activation awaitActivation(long definition) throws Exception {
    return activation(definition).get(PATIENCE.toSeconds(), SECONDS);
  }
}
