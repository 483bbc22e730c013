# Publishes a tag that .ci/tag has made. The environment "release" needs the variable NUGET_FEED and the secret NUGET_API_KEY.
name: Release

on:
  push:
    tags: ['v*']

permissions:
  contents: read

jobs:
  check:
    runs-on: ubuntu-latest
    timeout-minutes: 5
    steps:
      - uses: actions/checkout@v5
      - run: .ci/publish check "$GITHUB_REF_NAME"

  test-and-pack:
    needs: check
    uses: ./.github/workflows/test.yml

  push:
    needs: test-and-pack
    runs-on: ubuntu-latest
    timeout-minutes: 20
    environment: release
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-dotnet@v5
        with:
          dotnet-version: 10.0.x
      - uses: actions/download-artifact@v4
        with:
          name: packages
          path: artifacts/packages
      - run: .ci/publish push "$GITHUB_REF_NAME" "$NUGET_FEED"
        env:
          NUGET_FEED: ${{ vars.NUGET_FEED }}
          NUGET_API_KEY: ${{ secrets.NUGET_API_KEY }}
