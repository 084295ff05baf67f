name: Toolchains
description: Installs Java, Maven and Python in the versions that the examples, launchers and suites require
runs:
  using: composite
  steps:
    - uses: actions/setup-java@dded0888837ed1f317902acf8a20df0ad188d165 # v5.0.0
      with:
        distribution: temurin
        java-version: 25
    - uses: actions/setup-python@5fda3b95a4ea91299a34e894583c3862153e4b97 # v7.0.0
      with:
        python-version: "3.15"
    - name: Install Maven
      shell: bash
      working-directory: ${{ runner.temp }}
      env:
        VERSION: 3.10.3
        CHECKSUM: b1700e1b386c37af31b844749c33b478b7074646af6bd7f399eede47538176a1
      run: |
        curl --fail --silent --show-error --location --output maven.tar.gz \
          "https://archive.apache.org/dist/maven/maven-3/$VERSION/binaries/apache-maven-$VERSION-bin.tar.gz"
        echo "$CHECKSUM  maven.tar.gz" | shasum --algorithm 256 --check
        tar --extract --file maven.tar.gz
        echo "$PWD/apache-maven-$VERSION/bin" >> "$GITHUB_PATH"
