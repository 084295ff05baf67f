name: Release

on:
  push:
    tags: ["v[0-9]+.[0-9]+.[0-9]+*"]

permissions:
  contents: read

jobs:
  ci:
    uses: ./.github/workflows/ci.yml

  packages:
    uses: ./.github/workflows/packages.yml

  nightly:
    uses: ./.github/workflows/nightly.yml

  # The only job that can write to GitHub. The jobs from here on run no code of the repository or its dependencies.
  publish:
    needs: [ci, packages, nightly]
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: write
      packages: write
    env:
      GH_REPO: ${{ github.repository }}
    steps:
      - uses: actions/download-artifact@634f93cb2916e3fdff6788551b99b062d0335ce0 # v5.0.0
        with:
          name: packages
      - name: Check the checksums and the tag
        run: |
          sha256sum --check SHA256SUMS
          if [ ! -f "skep-${GITHUB_REF_NAME#v}-linux.oci.tar" ]; then
            echo "::error::The tag $GITHUB_REF_NAME does not match the version in Cargo.toml."
            exit 1
          fi
      - name: Push the image
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          version=${GITHUB_REF_NAME#v}
          skopeo login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<< "$GH_TOKEN"
          skopeo copy --all --preserve-digests "oci-archive:skep-$version-linux.oci.tar" "docker://ghcr.io/${GH_REPO,,}:$version"
      - name: Create the release
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          flags=(--verify-tag --generate-notes)
          if [[ $GITHUB_REF_NAME == *-* ]]; then flags+=(--prerelease); fi
          gh release create "$GITHUB_REF_NAME" "${flags[@]}" SHA256SUMS skep*

  # One job per registry, so that a failed one can be run again alone.
  pypi:
    needs: publish
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    environment: release
    steps:
      - uses: actions/download-artifact@634f93cb2916e3fdff6788551b99b062d0335ce0 # v5.0.0
        with:
          name: packages
      - run: pipx run twine==7.0.0 upload --non-interactive --skip-existing ./*.whl
        env:
          TWINE_PASSWORD: ${{ secrets.PYPI_TOKEN }}

  npm:
    needs: publish
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    environment: release
    steps:
      - uses: actions/setup-node@2028fbc5c25fe9cf00d9f06a71cc4710d4507903 # v6.0.0
        with:
          node-version: 26
          package-manager-cache: false
      - uses: actions/download-artifact@634f93cb2916e3fdff6788551b99b062d0335ce0 # v5.0.0
        with:
          name: packages
      - run: |
          registry=$(npm config get registry)
          npm config set "${registry#https:}:_authToken" "$NODE_AUTH_TOKEN"
          npm publish ./*.tgz --ignore-scripts --tag ${{ contains(github.ref_name, '-') && 'next' || 'latest' }}
        env:
          NODE_AUTH_TOKEN: ${{ secrets.NPM_TOKEN }}

  maven-central:
    needs: publish
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    environment: release
    steps:
      - uses: actions/download-artifact@634f93cb2916e3fdff6788551b99b062d0335ce0 # v5.0.0
        with:
          name: maven-central
      - name: Sign the files
        env:
          KEY: ${{ secrets.MAVEN_GPG_KEY }}
          PASSPHRASE: ${{ secrets.MAVEN_GPG_PASSPHRASE }}
        run: |
          gpg --batch --import <<< "$KEY"
          for file in io/github/*/skep-bpmn/*/*; do
            gpg --batch --pinentry-mode loopback --passphrase-fd 0 --armor --detach-sign "$file" <<< "$PASSPHRASE"
            for hash in md5 sha1; do "${hash}sum" "$file" | cut -d ' ' -f 1 > "$file.$hash"; done
          done
          zip -r bundle.zip io
      - name: Upload the bundle and wait for its validation
        env:
          # USERNAME:PASSWORD of a Central Portal user token, in base64.
          TOKEN: ${{ secrets.MAVEN_CENTRAL_TOKEN }}
          API: ${{ vars.MAVEN_CENTRAL_API }}
        run: |
          post() { curl --silent --show-error --fail --request POST --header "Authorization: Bearer $TOKEN" "$@"; }
          id=$(post --form bundle=@bundle.zip "$API/upload?publishingType=AUTOMATIC")
          while sleep 15; do
            status=$(post "$API/status?id=$id")
            case $(jq --raw-output .deploymentState <<< "$status") in
              PUBLISHING | PUBLISHED) exit 0 ;;
              PENDING | VALIDATING | VALIDATED) ;;
              *) echo "::error::$status"; exit 1 ;;
            esac
          done
