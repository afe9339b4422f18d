<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.argosy</groupId>
    <artifactId>argosy</artifactId>
    <version>0.1.0-SNAPSHOT</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>
  <artifactId>argosy-test</artifactId>
  <name>Argosy :: test</name>
  <description>Three replicas in the tests of an application: leaders die, and time passes</description>

  <properties>
    <shaded>io.argosy.shaded.test</shaded>
    <!-- These tests run in the suite "processes", so that the suites take about equally long. -->
    <argosy.skip>${argosy.skip.processes}</argosy.skip>
  </properties>

  <!-- Applications get those of packaging/src/maven/argosy-test.xml. -->
  <dependencies>
    <dependency>
      <groupId>io.argosy</groupId>
      <artifactId>argosy-client-plain</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <groupId>io.argosy</groupId>
      <artifactId>argosy-embedded</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <groupId>org.junit.jupiter</groupId>
      <artifactId>junit-jupiter-api</artifactId>
      <scope>provided</scope>
    </dependency>
    <!-- For SpringContexts alone, which is loaded only where an application has these. -->
    <dependency>
      <groupId>org.springframework</groupId>
      <artifactId>spring-test</artifactId>
      <version>${spring.version}</version>
      <scope>provided</scope>
      <exclusions>
        <exclusion>
          <groupId>*</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>org.springframework</groupId>
      <artifactId>spring-context</artifactId>
      <version>${spring.version}</version>
      <scope>provided</scope>
      <exclusions>
        <exclusion>
          <groupId>*</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>org.junit.platform</groupId>
      <artifactId>junit-platform-launcher</artifactId>
      <scope>test</scope>
    </dependency>
    <!-- Only so that it is packed before the tests of the packed jars. -->
    <dependency>
      <groupId>io.argosy</groupId>
      <artifactId>argosy-client</artifactId>
      <version>${project.version}</version>
      <type>pom</type>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.argosy</groupId>
      <artifactId>argosy-wire</artifactId>
      <version>${project.version}</version>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-surefire-plugin</artifactId>
        <configuration>
          <excludes>
            <exclude>**/*$*</exclude>
            <!-- Runs on the packed jars, below. -->
            <exclude>OrdersTest</exclude>
          </excludes>
          <systemPropertyVariables>
            <junit.jupiter.testclass.order.default>org.junit.jupiter.api.ClassOrderer$OrderAnnotation</junit.jupiter.testclass.order.default>
          </systemPropertyVariables>
        </configuration>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <!-- Otherwise the packed jar of the last build would be packed again, with its old classes. -->
          <forceCreation>true</forceCreation>
        </configuration>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-shade-plugin</artifactId>
        <configuration>
          <artifactSet>
            <excludes combine.children="append">
              <!-- Tests get the types of the application's own client. -->
              <exclude>io.argosy:argosy-client-plain</exclude>
              <exclude>org.rocksdb:rocksdbjni</exclude>
              <exclude>ch.qos.logback:*</exclude>
            </excludes>
          </artifactSet>
          <filters combine.children="append">
            <!-- It would configure the application's log. -->
            <filter>
              <artifact>io.argosy:argosy-server</artifact>
              <excludes>
                <exclude>logback.xml</exclude>
              </excludes>
            </filter>
            <filter>
              <artifact>io.micrometer:micrometer-observation</artifact>
              <excludes>
                <exclude>META-INF/services/**</exclude>
              </excludes>
            </filter>
          </filters>
          <relocations combine.children="append">
            <relocation>
              <pattern>com.nimbusds</pattern>
              <shadedPattern>${shaded}.com.nimbusds</shadedPattern>
            </relocation>
            <relocation>
              <pattern>io.argosy.archive</pattern>
              <shadedPattern>${shaded}.io.argosy.archive</shadedPattern>
            </relocation>
            <relocation>
              <pattern>io.argosy.broker</pattern>
              <shadedPattern>${shaded}.io.argosy.broker</shadedPattern>
            </relocation>
            <relocation>
              <pattern>io.argosy.embedded</pattern>
              <shadedPattern>${shaded}.io.argosy.embedded</shadedPattern>
            </relocation>
            <relocation>
              <pattern>io.argosy.namesrv</pattern>
              <shadedPattern>${shaded}.io.argosy.namesrv</shadedPattern>
            </relocation>
            <relocation>
              <pattern>io.argosy.raft</pattern>
              <shadedPattern>${shaded}.io.argosy.raft</shadedPattern>
            </relocation>
            <relocation>
              <pattern>io.argosy.server</pattern>
              <shadedPattern>${shaded}.io.argosy.server</shadedPattern>
            </relocation>
            <relocation>
              <pattern>io.micrometer</pattern>
              <shadedPattern>${shaded}.io.micrometer</shadedPattern>
            </relocation>
            <relocation>
              <pattern>io.prometheus</pattern>
              <shadedPattern>${shaded}.io.prometheus</shadedPattern>
            </relocation>
            <relocation>
              <pattern>org.HdrHistogram</pattern>
              <shadedPattern>${shaded}.org.HdrHistogram</shadedPattern>
            </relocation>
            <relocation>
              <pattern>org.jctools</pattern>
              <shadedPattern>${shaded}.org.jctools</shadedPattern>
            </relocation>
            <relocation>
              <pattern>org.pcollections</pattern>
              <shadedPattern>${shaded}.org.pcollections</shadedPattern>
            </relocation>
            <relocation>
              <pattern>org.slf4j</pattern>
              <shadedPattern>${shaded}.org.slf4j</shadedPattern>
            </relocation>
            <relocation>
              <pattern>org.snakeyaml</pattern>
              <shadedPattern>${shaded}.org.snakeyaml</shadedPattern>
            </relocation>
            <!-- A system property, with which an application chooses the provider of its own SLF4J. -->
            <relocation>
              <pattern>slf4j.provider</pattern>
              <shadedPattern>${shaded}.slf4j.provider</shadedPattern>
            </relocation>
          </relocations>
          <transformers combine.children="append">
            <!-- No resource of the module: before it is packed, the application's SLF4J would find it. -->
            <transformer implementation="org.apache.maven.plugins.shade.resource.IncludeResourceTransformer">
              <resource>META-INF/services/${shaded}.org.slf4j.spi.SLF4JServiceProvider</resource>
              <file>${project.basedir}/src/packed/log-provider.txt</file>
            </transformer>
          </transformers>
        </configuration>
        <executions>
          <execution>
            <goals>
              <goal>shade</goal>
            </goals>
          </execution>
        </executions>
      </plugin>
      <!-- With nothing of ours on the class path but the two packed jars. -->
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-failsafe-plugin</artifactId>
        <configuration>
          <classesDirectory>${project.build.directory}/${project.build.finalName}.jar</classesDirectory>
          <includes>
            <include>PackedJarsIT</include>
            <include>OrdersTest</include>
          </includes>
          <failIfNoSpecifiedTests>false</failIfNoSpecifiedTests>
          <!-- One cluster for both: OrdersTest uses it up. -->
          <runOrder>reversealphabetical</runOrder>
          <classpathDependencyExcludes>
            <exclude>io.argosy:*</exclude>
            <exclude>ch.qos.logback:*</exclude>
          </classpathDependencyExcludes>
          <additionalClasspathElements>
            <element>${project.basedir}/../shaded/target/argosy-client-${project.version}.jar</element>
          </additionalClasspathElements>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
