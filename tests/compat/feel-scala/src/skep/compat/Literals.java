package skep.compat;

import java.math.BigDecimal;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.camunda.feel.syntaxtree.Val;
import org.camunda.feel.syntaxtree.ValBoolean;
import org.camunda.feel.syntaxtree.ValContext;
import org.camunda.feel.syntaxtree.ValDate;
import org.camunda.feel.syntaxtree.ValDateTime;
import org.camunda.feel.syntaxtree.ValDayTimeDuration;
import org.camunda.feel.syntaxtree.ValError;
import org.camunda.feel.syntaxtree.ValFatalError;
import org.camunda.feel.syntaxtree.ValFunction;
import org.camunda.feel.syntaxtree.ValList;
import org.camunda.feel.syntaxtree.ValLocalDateTime;
import org.camunda.feel.syntaxtree.ValLocalTime;
import org.camunda.feel.syntaxtree.ValNull$;
import org.camunda.feel.syntaxtree.ValNumber;
import org.camunda.feel.syntaxtree.ValRange;
import org.camunda.feel.syntaxtree.ValString;
import org.camunda.feel.syntaxtree.ValTime;
import org.camunda.feel.syntaxtree.ValYearMonthDuration;
import org.camunda.feel.syntaxtree.ZonedTime;
import org.camunda.feel.valuemapper.ValueMapper;
import scala.jdk.javaapi.CollectionConverters;

/** Canonical FEEL literals: one text for each value and type. The oracle's literal.rs writes the same. */
final class Literals {
  /** Numbers with a larger exponent are written in scientific notation. */
  private static final int PLAIN_EXPONENT_MAX = 60;

  private static final ValueMapper MAPPER = ValueMapper.defaultValueMapper();

  /** A value that this class has no literal for. It ends the run, and is never an outcome. */
  static final class UnknownValue extends Error {
    private static final long serialVersionUID = 1;

    UnknownValue(Val value) {
      super("no literal for a " + value.getClass());
    }
  }

  private Literals() {}

  static String of(Val value) {
    if (value instanceof ValNull$) {
      return "null";
    } else if (value instanceof ValBoolean it) {
      return String.valueOf(it.value());
    } else if (value instanceof ValNumber it) {
      return number(it.value().bigDecimal());
    } else if (value instanceof ValString it) {
      return string(it.value());
    } else if (value instanceof ValDate it) {
      return call("date", it.value().toString());
    } else if (value instanceof ValLocalTime it) {
      return call("time", time(it.value()));
    } else if (value instanceof ValTime it) {
      ZonedTime time = it.value();
      ZoneId zone = time.zone().isDefined() ? time.zone().get() : time.offset();
      return call("time", time(time.time()) + zone(zone));
    } else if (value instanceof ValLocalDateTime it) {
      return call("date and time", it.value().toLocalDate() + "T" + time(it.value().toLocalTime()));
    } else if (value instanceof ValDateTime it) {
      String local = it.value().toLocalDate() + "T" + time(it.value().toLocalTime());
      return call("date and time", local + zone(it.value().getZone()));
    } else if (value instanceof ValDayTimeDuration it) {
      BigDecimal fraction = BigDecimal.valueOf(it.value().getNano(), 9);
      return duration(BigDecimal.valueOf(it.value().getSeconds()).add(fraction), "PT", "S");
    } else if (value instanceof ValYearMonthDuration it) {
      return duration(BigDecimal.valueOf(it.value().toTotalMonths()), "P", "M");
    } else if (value instanceof ValList it) {
      List<Val> items = CollectionConverters.asJava(it.itemsAsSeq());
      return items.stream().map(Literals::of).collect(Collectors.joining(", ", "[", "]"));
    } else if (value instanceof ValContext it) {
      return context(CollectionConverters.asJava(it.context().variableProvider().getVariables()));
    } else if (value instanceof ValRange it) {
      String start = (it.start().isClosed() ? "[" : "(") + of(it.start().value());
      return start + ".." + of(it.end().value()) + (it.end().isClosed() ? "]" : ")");
    } else if (value instanceof ValFunction) {
      return "function";
    } else if (value instanceof ValError || value instanceof ValFatalError) {
      return "error";
    }
    throw new UnknownValue(value);
  }

  private static String context(Map<String, Object> entries) {
    return entries.entrySet().stream()
        .map(entry -> string(entry.getKey()) + ": " + of(MAPPER.toVal(entry.getValue())))
        .sorted()
        .collect(Collectors.joining(", ", "{", "}"));
  }

  private static String number(BigDecimal number) {
    BigDecimal stripped = number.stripTrailingZeros();
    long exponent = -(long) stripped.scale();
    return Math.abs(exponent) <= PLAIN_EXPONENT_MAX
        ? stripped.toPlainString()
        : stripped.unscaledValue() + "E" + exponent;
  }

  /** Everything but printable ASCII is escaped by UTF-16 code unit, so a lone surrogate shows. */
  private static String string(String text) {
    StringBuilder literal = new StringBuilder("\"");
    for (char unit : text.toCharArray()) {
      if (unit == '"' || unit == '\\') {
        literal.append('\\').append(unit);
      } else if (unit >= ' ' && unit <= '~') {
        literal.append(unit);
      } else {
        literal.append(String.format("\\u%04x", (int) unit));
      }
    }
    return literal.append('"').toString();
  }

  private static String duration(BigDecimal amount, String prefix, String unit) {
    String sign = amount.signum() < 0 ? "-" : "";
    return call("duration", sign + prefix + number(amount.abs()) + unit);
  }

  private static String time(LocalTime time) {
    return DateTimeFormatter.ISO_LOCAL_TIME.format(time);
  }

  private static String zone(ZoneId zone) {
    return zone instanceof ZoneOffset ? zone.getId() : "@" + zone.getId();
  }

  private static String call(String function, String text) {
    return function + "(\"" + text + "\")";
  }
}
