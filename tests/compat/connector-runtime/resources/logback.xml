<?xml version="1.0" encoding="UTF-8"?>
<!-- The checks provoke errors. `cargo xtask compat` shows stderr only when a check fails. -->
<configuration>
  <appender name="stderr" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder><pattern>%level %logger{0}: %message%n%exception{1}</pattern></encoder>
  </appender>
  <root level="WARN"><appender-ref ref="stderr"/></root>
</configuration>
