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

  # The only job that can write. It runs no code of the repository or its dependencies.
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
          if [ ! -f "skep-${GITHUB_REF_NAME#v}-linux-amd64.oci.tar" ]; then
            echo "::error::The tag $GITHUB_REF_NAME does not match the version in Cargo.toml."
            exit 1
          fi
      - name: Push the image
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          version=${GITHUB_REF_NAME#v}
          skopeo login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<< "$GH_TOKEN"
          skopeo copy --preserve-digests "oci-archive:skep-$version-linux-amd64.oci.tar" "docker://ghcr.io/${GH_REPO,,}:$version"
      - name: Create the release
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          flags=(--verify-tag --generate-notes)
          if [[ $GITHUB_REF_NAME == *-* ]]; then flags+=(--prerelease); fi
          gh release create "$GITHUB_REF_NAME" "${flags[@]}" SHA256SUMS skep*
