<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.argosy</groupId>
    <artifactId>argosy</artifactId>
    <version>0.1.0-SNAPSHOT</version>
  </parent>
  <artifactId>argosy-namesrv</artifactId>
  <name>Argosy :: namesrv</name>
  <description>Routes: who leads which group, which topics live where</description>

  <dependencies>
    <dependency>
      <groupId>io.argosy</groupId>
      <artifactId>argosy-wire</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <groupId>io.argosy</groupId>
      <artifactId>argosy-server</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-api</artifactId>
    </dependency>
    <dependency>
      <groupId>ch.qos.logback</groupId>
      <artifactId>logback-classic</artifactId>
    </dependency>
    <dependency>
      <groupId>io.argosy</groupId>
      <artifactId>argosy-wire</artifactId>
      <version>${project.version}</version>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.argosy</groupId>
      <artifactId>argosy-server</artifactId>
      <version>${project.version}</version>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
  </dependencies>
</project>
