<?xml version="1.0" encoding="UTF-8"?>
<!-- What the programs for the Java clients share. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>skep.compat</groupId>
  <artifactId>java</artifactId>
  <version>1</version>
  <packaging>pom</packaging>
  <properties>
    <maven.compiler.release>25</maven.compiler.release>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <!-- Set by `cargo xtask compat`, which keeps what tools make out of the sources. -->
    <compat.directory>${project.basedir}/target</compat.directory>
    <!-- What the shared sources call `io.camunda.client` and `CamundaClient`. -->
    <client.package>io.camunda.client</client.package>
    <client.class>CamundaClient</client.class>
  </properties>
  <dependencies>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-nop</artifactId>
      <version>2.0.20</version>
    </dependency>
  </dependencies>
  <build>
    <directory>${compat.directory}</directory>
    <sourceDirectory>${compat.directory}/sources</sourceDirectory>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-antrun-plugin</artifactId>
        <version>3.2.0</version>
        <executions>
          <execution>
            <phase>generate-sources</phase>
            <goals><goal>run</goal></goals>
            <configuration>
              <target>
                <delete dir="${compat.directory}/sources"/>
                <copy todir="${compat.directory}/sources">
                  <fileset dir="${project.basedir}/../java/src"/>
                  <filterchain>
                    <replacestring from="io.camunda.client" to="${client.package}"/>
                    <replacestring from="CamundaClient" to="${client.class}"/>
                  </filterchain>
                </copy>
                <copy todir="${compat.directory}/sources">
                  <fileset dir="${project.basedir}/src"/>
                </copy>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-compiler-plugin</artifactId>
        <version>3.16.0</version>
      </plugin>
      <plugin>
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>exec-maven-plugin</artifactId>
        <version>3.8.1</version>
        <configuration><mainClass>skep.compat.Main</mainClass></configuration>
      </plugin>
    </plugins>
  </build>
</project>
