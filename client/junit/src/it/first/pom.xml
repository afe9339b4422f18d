<?xml version="1.0" encoding="UTF-8"?>
<!-- An application with its first tests. Copy it, and run: mvn test -Dargosy.repo=file:///PATH/TO/target/packages/maven -->
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <groupId>shop</groupId>
  <artifactId>first</artifactId>
  <version>1</version>

  <properties>
    <maven.compiler.release>25</maven.compiler.release>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <!-- For the JVM of the tests: they are over before its second compiler pays. -->
    <argLine>-XX:TieredStopAtLevel=1</argLine>
    <!-- What "scripts/package.sh" makes, seen from this place in a clone. -->
    <argosy.repo>${project.baseUri}../../../../../target/packages/maven</argosy.repo>
  </properties>

  <repositories>
    <repository>
      <id>argosy</id>
      <url>${argosy.repo}</url>
    </repository>
  </repositories>

  <dependencies>
    <dependency>
      <groupId>io.argosy</groupId>
      <artifactId>argosy-client</artifactId>
      <version>0.1.0-SNAPSHOT</version>
    </dependency>
    <!-- Brings JUnit 5 and AssertJ, unless you name your own. -->
    <dependency>
      <groupId>io.argosy</groupId>
      <artifactId>argosy-test</artifactId>
      <version>0.1.0-SNAPSHOT</version>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <artifactId>maven-compiler-plugin</artifactId>
        <version>3.16.0</version>
      </plugin>
      <plugin>
        <artifactId>maven-surefire-plugin</artifactId>
        <version>3.7.0</version>
      </plugin>
    </plugins>
  </build>

  <!-- For scripts/try-maven.sh; your application needs none of them. -->
  <profiles>
    <profile>
      <id>junit6</id>
      <dependencies>
        <dependency>
          <groupId>org.junit.jupiter</groupId>
          <artifactId>junit-jupiter</artifactId>
          <version>6.1.3</version>
          <scope>test</scope>
        </dependency>
      </dependencies>
    </profile>
    <profile>
      <id>own-grpc</id>
      <dependencies>
        <dependency>
          <groupId>io.grpc</groupId>
          <artifactId>grpc-netty-shaded</artifactId>
          <version>1.58.0</version>
        </dependency>
        <dependency>
          <groupId>io.grpc</groupId>
          <artifactId>grpc-protobuf</artifactId>
          <version>1.58.0</version>
        </dependency>
        <dependency>
          <groupId>io.grpc</groupId>
          <artifactId>grpc-stub</artifactId>
          <version>1.58.0</version>
        </dependency>
        <dependency>
          <groupId>com.google.protobuf</groupId>
          <artifactId>protobuf-java</artifactId>
          <version>3.24.0</version>
        </dependency>
        <dependency>
          <groupId>com.google.guava</groupId>
          <artifactId>guava</artifactId>
          <version>31.1-jre</version>
        </dependency>
      </dependencies>
    </profile>
  </profiles>
</project>
