<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.argosy</groupId>
    <artifactId>argosy</artifactId>
    <version>0.1.0-SNAPSHOT</version>
  </parent>
  <artifactId>argosy-proto</artifactId>
  <name>Argosy :: proto</name>
  <description>The wire contract and generated code; no logic</description>

  <dependencies>
    <dependency>
      <groupId>io.grpc</groupId>
      <artifactId>grpc-netty-shaded</artifactId>
    </dependency>
    <dependency>
      <groupId>io.grpc</groupId>
      <artifactId>grpc-protobuf</artifactId>
    </dependency>
    <dependency>
      <groupId>io.grpc</groupId>
      <artifactId>grpc-stub</artifactId>
    </dependency>
    <dependency>
      <groupId>com.google.protobuf</groupId>
      <artifactId>protobuf-java</artifactId>
    </dependency>
    <!-- Read at build time only, as the source of the client plane's descriptors; its classes never ship. -->
    <dependency>
      <groupId>org.apache.rocketmq</groupId>
      <artifactId>rocketmq-proto</artifactId>
      <scope>provided</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>exec-maven-plugin</artifactId>
        <executions>
          <execution>
            <id>client-plane-descriptors</id>
            <phase>initialize</phase>
            <goals>
              <goal>exec</goal>
            </goals>
            <configuration>
              <executable>${java.home}/bin/java</executable>
              <classpathScope>compile</classpathScope>
              <arguments>
                <argument>-Dcom.google.protobuf.use_unsafe_pre22_gencode</argument>
                <argument>--sun-misc-unsafe-memory-access=allow</argument>
                <argument>-cp</argument>
                <classpath/>
                <argument>${project.basedir}/src/build/java/ClientPlaneDescriptors.java</argument>
                <argument>${project.build.directory}/client-plane.desc</argument>
              </arguments>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>io.github.ascopes</groupId>
        <artifactId>protobuf-maven-plugin</artifactId>
        <configuration>
          <protoc>${protobuf.version}</protoc>
          <sourceDirectories>
            <sourceDirectory>${project.basedir}/src/main/proto</sourceDirectory>
          </sourceDirectories>
          <!-- Not "provided": the .proto files in rocketmq-proto would hide the descriptors with Argosy's Java package. -->
          <dependencyScopes>
            <dependencyScope>compile</dependencyScope>
          </dependencyScopes>
          <embedSourcesInClassOutputs>false</embedSourcesInClassOutputs>
          <sourceDescriptorPaths>
            <sourceDescriptorPath>${project.build.directory}/client-plane.desc</sourceDescriptorPath>
          </sourceDescriptorPaths>
          <!-- The descriptor set holds the well-known types for its imports only; protobuf-java has their classes. -->
          <excludes>
            <exclude>google/**</exclude>
          </excludes>
          <plugins>
            <plugin kind="binary-maven">
              <groupId>io.grpc</groupId>
              <artifactId>protoc-gen-grpc-java</artifactId>
              <version>${grpc.version}</version>
              <options>@generated=omit</options>
            </plugin>
          </plugins>
        </configuration>
        <executions>
          <execution>
            <goals>
              <goal>generate</goal>
            </goals>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-compiler-plugin</artifactId>
        <configuration>
          <!-- Without variable names, the generated classes are smaller and are shaded faster. -->
          <debuglevel>source,lines</debuglevel>
          <parameters>false</parameters>
          <failOnWarning>false</failOnWarning>
          <compilerArgs combine.self="override">
            <arg>-Xlint:none</arg>
          </compilerArgs>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
