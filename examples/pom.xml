<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.argosy</groupId>
    <artifactId>argosy</artifactId>
    <version>0.1.0-SNAPSHOT</version>
  </parent>
  <artifactId>argosy-examples</artifactId>
  <name>Argosy :: examples</name>
  <description>A small program for each pattern of messaging</description>

  <properties>
    <!-- The cluster of the tests lives for seconds: the second compiler would only take time from it. -->
    <argLine>-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:ReservedCodeCacheSize=240m -Drocketmq.log.level=WARN -Drocketmq.log.root=${project.build.directory}/official-client</argLine>
    <argosy.skip>${argosy.skip.processes}</argosy.skip>
  </properties>

  <dependencies>
    <!-- All that the programs need. -->
    <dependency>
      <groupId>io.argosy</groupId>
      <artifactId>argosy-client-plain</artifactId>
      <version>${project.version}</version>
    </dependency>
    <!-- The cluster that the tests run them against. -->
    <dependency>
      <groupId>io.argosy</groupId>
      <artifactId>argosy-cli</artifactId>
      <version>${project.version}</version>
      <scope>test</scope>
    </dependency>
    <!-- For the programs in the guides. -->
    <dependency>
      <groupId>org.apache.rocketmq</groupId>
      <artifactId>rocketmq-client-java</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.argosy</groupId>
      <artifactId>argosy-wire</artifactId>
      <version>${project.version}</version>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>com.tngtech.archunit</groupId>
      <artifactId>archunit</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>
</project>
