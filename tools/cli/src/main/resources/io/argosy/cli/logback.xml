<configuration>
  <!-- What commands have to say comes from the commands; the log is for trouble. ARGOSY_LOG_LEVEL changes the level. -->
  <statusListener class="ch.qos.logback.core.status.NopStatusListener"/>
  <appender name="stderr" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder>
      <pattern>%d{HH:mm:ss.SSS} %-5level %logger{0} - %replace(%msg){'[\x00-\x1f\x7f-\x9f\u2028\u2029]', '?'}%n</pattern>
    </encoder>
  </appender>
  <root level="${ARGOSY_LOG_LEVEL:-ERROR}">
    <appender-ref ref="stderr"/>
  </root>
  <!-- At DEBUG, gRPC would log each request with its token or cluster secret. -->
  <logger name="io.grpc" level="ERROR"/>
</configuration>
