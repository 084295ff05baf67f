package skep.compat;

import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.BufferedReader;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.camunda.dmn.Audit;
import org.camunda.dmn.DmnEngine;
import org.camunda.dmn.parser.ParsedDmn;
import org.camunda.feel.FeelEngineClock;
import org.camunda.feel.api.EvaluationResult;
import org.camunda.feel.api.FeelEngineApi;
import org.camunda.feel.api.FeelEngineBuilder;
import org.camunda.feel.api.ParseResult;
import org.camunda.feel.impl.interpreter.BuiltinFunctions;
import org.camunda.feel.syntaxtree.Val;
import org.camunda.feel.syntaxtree.ValFunction;
import org.camunda.feel.valuemapper.ValueMapper;
import scala.jdk.javaapi.CollectionConverters;
import scala.util.Either;

/**
 * Evaluates FEEL with feel-scala and decisions with dmn-scala: one JSON request per line of standard
 * input, one JSON response per line of standard output.
 *
 * <p>As in Camunda 8, variables are JSON, external functions are off, and names are not escaped. The
 * arguments are the clock in epoch milliseconds and the variables.
 */
public final class Driver {
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final ValueMapper MAPPER = ValueMapper.defaultValueMapper();
  private static final TypeReference<Map<String, Object>> VARIABLES = new TypeReference<>() {};
  private static final String REJECTED = "does not parse";
  private static final String FAILED = "fails";

  /** Leaves results as FEEL values, so that they keep their types. */
  private static final class TypedResults implements ValueMapper {
    @Override
    public Val toVal(Object value) {
      return MAPPER.toVal(value);
    }

    @Override
    public Object unpackVal(Val value) {
      return value;
    }
  }

  private final FeelEngineClock clock;
  private final FeelEngineApi feel;
  private final DmnEngine dmn;
  private Map<String, Object> variables;

  /** The CPU time of the last evaluation of an expression or a decision, without parsing. */
  private long evaluationNanos;

  private Driver(Instant now, Map<String, Object> variables) {
    this.clock = () -> now.atZone(ZoneId.of("UTC"));
    this.variables = variables;
    this.feel =
        FeelEngineBuilder.create()
            .withValueMapper(new TypedResults())
            .withClock(clock)
            .withEnabledExternalFunctions(false)
            .build();
    this.dmn = new DmnEngine.Builder().clock(clock).build();
  }

  public static void main(String[] arguments) throws IOException {
    Driver driver =
        new Driver(
            Instant.ofEpochMilli(Long.parseLong(arguments[0])),
            JSON.readValue(arguments[1], VARIABLES));
    BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    PrintStream out = new PrintStream(System.out, true, StandardCharsets.UTF_8);
    for (String line = in.readLine(); line != null; line = in.readLine()) {
      out.println(JSON.writeValueAsString(driver.respond(JSON.readTree(line))));
    }
  }

  private Object respond(JsonNode request) {
    String type = request.required("type").textValue();
    if (type.equals("functions")) {
      return functions();
    }
    if (type.equals("variables")) {
      variables = JSON.convertValue(request.required("values"), VARIABLES);
      return true;
    }
    if (type.equals("cpuTime")) {
      return evaluationNanos;
    }
    String text = request.required("text").textValue();
    return switch (type) {
      case "expression" -> catching(() -> expression(text));
      case "tests" -> {
        String input = request.required("input").textValue();
        yield catching(() -> tests(text, input));
      }
      case "decision" -> catching(() -> decision(text));
      default -> throw new IllegalArgumentException("unknown request type " + type);
    };
  }

  private static String catching(Supplier<String> evaluation) {
    try {
      return evaluation.get();
    } catch (RuntimeException exception) {
      return "throws " + exception.getClass().getSimpleName();
    }
  }

  private <T> T timed(Supplier<T> evaluation) {
    long start = ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
    T result = evaluation.get();
    evaluationNanos = ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime() - start;
    return result;
  }

  /** The parameter names of each overload of each built-in function. */
  private Map<String, List<List<String>>> functions() {
    BuiltinFunctions builtins = new BuiltinFunctions(clock, MAPPER);
    Map<String, List<List<String>>> functions = new TreeMap<>();
    for (String name : CollectionConverters.asJava(builtins.functionNames())) {
      List<ValFunction> overloads = CollectionConverters.asJava(builtins.getFunctions(name));
      functions.put(
          name, overloads.stream().map(it -> CollectionConverters.asJava(it.params())).toList());
    }
    return functions;
  }

  private String expression(String text) {
    ParseResult parsed = feel.parseExpression(text);
    return parsed.isSuccess()
        ? outcome(timed(() -> feel.evaluate(parsed.parsedExpression(), variables)))
        : REJECTED;
  }

  private String tests(String text, String inputExpression) {
    ParseResult parsed = feel.parseUnaryTests(text);
    if (!parsed.isSuccess()) {
      return REJECTED;
    }
    EvaluationResult input = feel.evaluateExpression(inputExpression, variables);
    return input.isSuccess()
        ? outcome(feel.evaluateWithInput(parsed.parsedExpression(), input.result(), variables))
        : FAILED;
  }

  private static String outcome(EvaluationResult result) {
    return result.isSuccess() ? Literals.of(MAPPER.toVal(result.result())) : FAILED;
  }

  /** Evaluates the decision table with the id "decision", whose rule ids are "rule" and a number. */
  private String decision(String xml) {
    Either<DmnEngine.Failure, ParsedDmn> parsed =
        dmn.parse(new ByteArrayInputStream(xml.getBytes(StandardCharsets.UTF_8)));
    if (parsed.isLeft()) {
      return REJECTED;
    }
    Either<DmnEngine.EvalFailure, DmnEngine.EvalResult> evaluated =
        timed(() -> dmn.eval(parsed.toOption().get(), "decision", variables));
    if (evaluated.isLeft()) {
      return FAILED;
    }
    Audit.EvaluationResult table = evaluated.toOption().get().auditLog().entries().last().result();
    List<String> rules = new ArrayList<>();
    for (Audit.EvaluatedRule matched :
        CollectionConverters.asJava(((Audit.DecisionTableEvaluationResult) table).matchedRules())) {
      rules.add(matched.rule().id().substring("rule".length()));
    }
    return Literals.of(table.result()) + " by rules " + rules;
  }
}
