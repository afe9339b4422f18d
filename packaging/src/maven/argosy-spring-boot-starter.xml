<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <groupId>io.argosy</groupId>
  <artifactId>argosy-spring-boot-starter</artifactId>
  <version>@version@</version>
  <name>Argosy for Spring Boot</name>
  <description>The Java client of Argosy in Spring Boot: beans, listeners, health and metrics</description>
  <licenses>
    <license>
      <name>Apache-2.0</name>
    </license>
  </licenses>

  <!--
    Gradle takes the highest version that is named, and would move applications to Boot 4. It ignores profiles that depend
    on the JDK, so it sees the lowest supported versions. Maven uses the profile, unless the application manages its versions.
  -->
  <properties>
    <default-boot.version>3.5.0</default-boot.version>
    <default-spring.version>6.2.7</default-spring.version>
  </properties>
  <profiles>
    <profile>
      <id>maven</id>
      <activation>
        <jdk>[25,)</jdk>
      </activation>
      <properties>
        <default-boot.version>@spring-boot.version@</default-boot.version>
        <default-spring.version>@spring.version@</default-spring.version>
      </properties>
    </profile>
  </profiles>

  <dependencies>
    <dependency>
      <groupId>io.argosy</groupId>
      <artifactId>argosy-client</artifactId>
      <version>@version@</version>
    </dependency>
    <dependency>
      <groupId>org.springframework.boot</groupId>
      <artifactId>spring-boot-starter</artifactId>
      <version>${default-boot.version}</version>
    </dependency>
    <dependency>
      <groupId>org.springframework</groupId>
      <artifactId>spring-messaging</artifactId>
      <version>${default-spring.version}</version>
    </dependency>
    <dependency>
      <groupId>org.springframework.boot</groupId>
      <artifactId>spring-boot-health</artifactId>
      <version>@spring-boot.version@</version>
      <optional>true</optional>
    </dependency>
    <dependency>
      <groupId>org.springframework.boot</groupId>
      <artifactId>spring-boot-micrometer-metrics</artifactId>
      <version>@spring-boot.version@</version>
      <optional>true</optional>
    </dependency>
  </dependencies>
</project>
