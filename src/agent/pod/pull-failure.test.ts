import { expect, it } from "vitest";
import { makePod } from "#test/support/client/objects.ts";
import { chooseFailure, describePullFailure } from "./pull-failure.ts";

it.each([
  [
    "no matching manifest for linux/arm64/v8 in the manifest list entries",
    "the image has no build for this board's architecture, arm64",
  ],
  [
    "manifest for registry.home:5000/shop:9 not found: manifest unknown: manifest unknown",
    "the registry has no such image, tag or digest",
  ],
  [
    'failed to resolve reference "registry.home:5000/shop:9": registry.home:5000/shop:9: not found',
    "the registry has no such image, tag or digest",
  ],
  ["failed to register layer: write /bin/sh: no space left on device", "the board's disk has no space for it"],
  [
    "pull access denied for shop, repository does not exist or may require 'docker login'",
    "registry.home:5000 refuses access: check the pod's imagePullSecrets, and that the image exists",
  ],
  [
    'Get "https://registry.home:5000/v2/": x509: certificate signed by unknown authority',
    "this board does not trust the registry: copy its CA to /etc/docker/certs.d/registry.home:5000/ca.crt",
  ],
  [
    'Get "https://registry.home:5000/v2/": http: server gave HTTP response to HTTPS client',
    "the registry has no TLS: add registry.home:5000 to insecure-registries in /etc/docker/daemon.json, or for Podman mark it as insecure in /etc/containers/registries.conf",
  ],
  ["dial tcp: lookup registry.home: no such host", "registry.home:5000 cannot be reached from this board"],
])("%s: %s", (answer, explanation) => {
  const image = "registry.home:5000/shop:9";
  expect(describePullFailure(image, answer, { arch: "arm64" })).toBe(
    `Failed to pull image "${image}": ${answer} (${explanation})`,
  );
});

it("an answer that nobody knows is passed on as it is", () => {
  expect(describePullFailure("shop", "toomanyrequests", { arch: "arm64" })).toBe(
    'Failed to pull image "shop": toomanyrequests',
  );
});

it.each([
  ["ghcr.io answers with status 401", "lookup ghcr.io: no such host", "ghcr.io answers with status 401"],
  ["ghcr.io answers with status 404", "dial tcp: i/o timeout", "ghcr.io answers with status 404"],
  ["ghcr.io answers with status 401", "denied: no access", "denied: no access"],
  ["the image's index lists further indexes", "dial tcp: i/o timeout", "dial tcp: i/o timeout"],
])("after %s, the engine's %s is shown as: %s", (ofAgent, ofEngine, message) => {
  expect(chooseFailure(new Error(ofAgent), new Error(ofEngine))).toMatchObject({ message });
});

it.each([
  [{}, "run `docker login ghcr.io`, then `bramble image login ghcr.io -n shop`)"],
  [{ imagePullSecrets: [{ name: "bramble-login-ghcr-io" }] }, "`bramble image login ghcr.io -n shop`)"],
  [{ serviceAccountName: "till" }, "`bramble image login ghcr.io -n shop --service-account till`)"],
  [{ imagePullSecrets: [{ name: "own" }] }, "check the pod's imagePullSecrets"],
])("the advice after a refusal fits a pod with %j", (fields, advice) => {
  const { metadata, spec } = makePod("web");
  const pod = { metadata: { ...metadata, namespace: "shop" }, spec: { ...spec, ...fields } };
  expect(describePullFailure("ghcr.io/farm/shop", "unauthorized", { arch: "arm64", pod })).toContain(advice);
});
