<?xml version="1.0" encoding="UTF-8"?>
<!-- RabbitMQ's Java client. Not a module of the build: scripts/bench.sh copies these libraries when it needs them. -->
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <groupId>io.argosy.peers</groupId>
  <artifactId>rabbitmq</artifactId>
  <version>1</version>
  <packaging>pom</packaging>

  <properties>
    <amqp-client.version>5.25.0</amqp-client.version>
  </properties>

  <dependencies>
    <dependency>
      <groupId>com.rabbitmq</groupId>
      <artifactId>amqp-client</artifactId>
      <version>${amqp-client.version}</version>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-dependency-plugin</artifactId>
        <version>3.8.1</version>
      </plugin>
    </plugins>
  </build>
</project>
