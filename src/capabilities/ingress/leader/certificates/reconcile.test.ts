import { afterAll, describe, expect, it } from "vitest";
import { ApiClient } from "#client/api-client.ts";
import { SharedInformers } from "#client/shared-informers.ts";
import { runControllers } from "#controllers/start-controllers.ts";
import { formatDay } from "#lib/format-day.ts";
import { silentLogger } from "#lib/logger.ts";
import { seededRandom } from "#lib/random.ts";
import { AttentionWatch } from "#telemetry/attention/attention-watch.ts";
import type { TroubleView } from "#telemetry/attention/plan.ts";
import type { ExtensionContext } from "#telemetry/extension.ts";
import { createFollow } from "#telemetry/touched-topics.ts";
import { administrator, TestApi } from "#test/support/apiserver/test-api.ts";
import {
  lifeMs,
  SimulatedAuthority,
} from "#test/support/capabilities/ingress/leader/certificates/simulated-authority.ts";
import { OrderError } from "./certificate-authority.ts";
import { certificatesTelemetry } from "./certificates-telemetry.ts";
import { ingressCertificatesController } from "./reconcile.ts";

const server = await TestApi.open();
const ending = new AbortController();
const client = new ApiClient(server.api.asTransport(administrator));
const environment = { clock: server.clock, random: seededRandom(1), log: silentLogger };
const context = { ...environment, client, informers: new SharedInformers(client, environment) };
const authority = new SimulatedAuthority();
const now = () => server.clock.nowMs();
authority.decide = now;
/** Problems are watched only from the first failure on, because each simulated day costs 144 checks. */
let isWatched = false;
const additions = certificatesTelemetry(authority)({
  follow: createFollow(context.informers, () => isWatched && attention.scheduleCheck()),
} as ExtensionContext);
const nothing = { nodes: [], pods: [], applications: [], services: [] };
const attention: AttentionWatch = new AttentionWatch({
  clock: server.clock,
  view: () => ({ ...nothing, nowMs: now() }) as unknown as TroubleView,
  sources: [additions],
  onCheck: () => {},
});
const running = runControllers(context, [ingressCertificatesController(context, authority, now)], ending.signal);
afterAll(async () => {
  ending.abort();
  await running;
});

/** Time passes in steps, since the controller works between them. */
const soon = <T>(read: () => T, stepMs = 100) =>
  expect.poll(async () => {
    await server.clock.advance(stepMs);
    return read();
  });

const dayMs = 24 * 60 * 60_000;
const ingresses = "/apis/networking.k8s.io/v1/namespaces/default/ingresses";
const secrets = "/api/v1/namespaces/default/secrets";
const configMaps = "/api/v1/namespaces/kube-system/configmaps";

async function createSite(name: string): Promise<void> {
  const host = `${name}.example.org`;
  const backend = { service: { name: "web", port: { number: 80 } } };
  const spec = {
    ingressClassName: "bramble",
    tls: [{ hosts: [host], secretName: name }],
    rules: [{ host, http: { paths: [{ path: "/", pathType: "Prefix", backend }] } }],
  };
  const annotations = { "ingress.bramble.io/certificate-issuer": "test" };
  const { body } = await server.send("POST", ingresses, { metadata: { name, annotations }, spec });
  const status = { loadBalancer: { ingress: [{ ip: "10.99.0.1" }] } };
  await server.send("PUT", `${ingresses}/${name}/status`, { ...body, status });
}

const messages = async (name: string): Promise<string[]> =>
  (await server.get("/api/v1/namespaces/default/events")).body.items
    .filter(({ involvedObject }: { involvedObject: { name: string } }) => involvedObject.name === name)
    .map(({ reason, message }: { reason: string; message: string }) => `${reason}: ${message}`);

function problemOf(name: string): string | undefined {
  const found = attention.attentions.get(`site-certificate.default.${name}`);
  return found && `${found.severity}: ${found.title}. ${found.advice}`;
}

const annotationsOf = async (path: string) => (await server.get(path)).body.metadata.annotations;

describe("the certificate of an Ingress", () => {
  it("is ordered once the issuer is complete, and put into its Secret", async () => {
    await server.send("POST", "/apis/networking.k8s.io/v1/ingressclasses", {
      metadata: { name: "bramble" },
      spec: { controller: "bramble.io/ingress" },
    });
    await createSite("shop");
    await soon(() => messages("shop")).toEqual([
      "CertificateNotOrdered: no certificate is ordered, because there is no ConfigMap kube-system/test: create it with directory, email and terms-agreed",
    ]);
    const data = { directory: "https://acme.example.org/dir", email: "me@example.org", "terms-agreed": "true" };
    await server.send("POST", configMaps, { metadata: { name: "test" }, data });
    await soon(async () => (await server.get(`${secrets}/shop`)).body.type).toBe("kubernetes.io/tls");
    expect(authority.orders).toHaveLength(1);
    expect(authority.orders[0]).toMatchObject({ hosts: ["shop.example.org"], boards: ["10.99.0.1"] });
    expect(await annotationsOf("/apis/networking.k8s.io/v1/ingressclasses/bramble")).toMatchObject({
      "bramble.io/acme-thumbprint": "t".repeat(43),
    });
  });

  it("is renewed after two thirds of its life", async () => {
    const issuedMs = now();
    await soon(() => authority.orders.length, 2 * dayMs).toBe(2);
    expect(now() - issuedMs).toBeGreaterThan((lifeMs * 2) / 3 - 2 * dayMs);
  });

  it("is ordered again after a failure, but not at once", async () => {
    isWatched = true;
    authority.decide = () => {
      throw new OrderError("its limit is reached");
    };
    await createSite("late");
    await soon(() => messages("late")).toEqual([expect.stringContaining("because its limit is reached")]);
    const { length } = authority.orders;
    await server.clock.advance(10 * 60_000);
    expect(authority.orders).toHaveLength(length);
    await soon(() => problemOf("late")).toMatch(
      /^warning: .* cannot be ordered. The last order failed, because its limit/,
    );
    authority.decide = now;
    await soon(async () => (await server.get(`${secrets}/late`)).status, 60_000).toBe(200);
    expect((await server.get(`${configMaps}/certificate-orders`)).body.data ?? {}).toEqual({});
    await soon(() => problemOf("late")).toBeUndefined();
  });

  it("is not ordered again at once if its Secret is refused", async () => {
    authority.decide = now;
    const quotas = "/api/v1/namespaces/default/resourcequotas";
    await server.send("POST", quotas, { metadata: { name: "none" }, spec: { hard: { secrets: "0" } } });
    const { length } = authority.orders;
    await createSite("refused");
    await soon(() => messages("refused")).toEqual([
      expect.stringContaining("Secret default/refused cannot be written"),
    ]);
    await server.clock.advance(10 * 60_000);
    expect(authority.orders).toHaveLength(length + 1);
    await server.send("DELETE", `${ingresses}/refused`);
    await server.send("DELETE", `${quotas}/none`);
  });

  it("never replaces a Secret that a person has made, even during the order", async () => {
    authority.decide = async () => {
      await server.send("POST", secrets, { metadata: { name: "own" }, stringData: { "tls.crt": "mine" } });
      return now();
    };
    await createSite("own");
    await soon(() => messages("own")).toEqual([expect.stringContaining("was not made by Bramble")]);
    expect((await server.get(`${secrets}/own`)).body.data["tls.crt"]).toBe("bWluZQ==");
  });

  it("warns a month before a person's own one ends, and is critical at the end, without any change", async () => {
    const endMs = now() + 31 * dayMs;
    const facts = { hosts: ["own.example.org"], validFromMs: now(), validUntilMs: endMs };
    await server.send("PUT", `${secrets}/own`, {
      metadata: { name: "own" },
      stringData: { "tls.crt": JSON.stringify(facts) },
    });
    await server.clock.advance(dayMs - 60_000);
    expect(problemOf("own")).toBeUndefined();
    await soon(() => problemOf("own"), 60_000).toMatch(
      `warning: The certificate of the web site default/own expires on ${formatDay(endMs)}`,
    );
    await server.clock.advance(endMs - now() - 1_000);
    expect(problemOf("own")).toMatch(/^warning/);
    await server.clock.advance(1_000);
    expect(problemOf("own")).toMatch(/^critical: .* expired on .* bramble create secret tls own -n default/);
    // Without the flag, the command fails for a Secret that kubectl has made.
    expect(problemOf("own")).toContain("| bramble apply --force-conflicts -f -");
    expect(problemOf("shop")).toBeUndefined();
  });

  it("warns of a failed renewal while a month is left, and forgets the failures of deleted sites", async () => {
    authority.decide = () => {
      throw new OrderError("port 80 is closed");
    };
    await server.clock.advance(29 * dayMs);
    await soon(() => problemOf("shop"), dayMs).toMatch(/^warning: .* cannot be renewed. .* because port 80 is closed/);
    expect(Object.keys((await server.get(`${configMaps}/certificate-orders`)).body.data)).not.toContain(
      "default.refused",
    );
    await server.clock.advance(30 * dayMs);
    expect(problemOf("shop")).toMatch(/^critical: .* expired on .* because port 80 is closed/);
  });
});
