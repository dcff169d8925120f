import { beforeEach, describe, expect, it } from "vitest";
import { templateHash } from "#api/rules/daemon-set/template-hash.ts";
import { administrator, TestApi } from "#test/support/apiserver/test-api.ts";

const pods = "/api/v1/namespaces/default/pods";
const apps = "/apis/apps/v1/namespaces/default";
const labels = { app: "web" };
const probe = { tcpSocket: { port: 80 } };
const plain = { containers: [{ name: "a", image: "a:1", readinessProbe: probe }] };
const withZeros = {
  hostNetwork: false,
  nodeSelector: {},
  tolerations: [],
  containers: [
    { name: "a", image: "a:1", tty: false, readinessProbe: { ...probe, initialDelaySeconds: 0, timeoutSeconds: 0 } },
  ],
};
const workload = (spec: object, more = {}) => ({
  metadata: { name: "web" },
  spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec }, ...more },
});

let server: TestApi;
beforeEach(async () => {
  server = await TestApi.open();
});

/** As a release stored it that kept such values: a controller's write is left as it is. */
async function store(path: string, body: object) {
  const reply = await server.api
    .asTransport(administrator, server.store.leadership.term)
    .request({ method: "POST", path, body });
  expect(reply.status).toBe(201);
  return (await server.send("GET", `${path}/web`)).body;
}

describe("a zero value", () => {
  it("is absent, or gets its default, wherever Kubernetes' types drop it", async () => {
    const one = await server.send("POST", `${apps}/deployments?dryRun=All`, workload(withZeros, { paused: false }));
    const other = await server.send("POST", `${apps}/deployments?dryRun=All`, workload(plain));
    expect(one.body.spec).toEqual(other.body.spec);
  });

  it("stays where it says something", async () => {
    const spec = { ...plain, automountServiceAccountToken: false, securityContext: { runAsUser: 0 } };
    const { body } = await server.send("POST", `${apps}/deployments`, workload(spec, { replicas: 0 }));
    expect(body.spec).toMatchObject({ replicas: 0, template: { spec: { ...spec, containers: [{ name: "a" }] } } });
  });

  it.each(["deployments", "daemonsets", "statefulsets"])(
    "that a release stored in %s starts no rollout",
    async (kind) => {
      const stored = await store(`${apps}/${kind}`, workload({ ...withZeros, enableServiceLinks: true }));
      expect(stored.spec.template.spec.hostNetwork).toBe(false);
      for (const spec of [plain, withZeros]) {
        const { body } = await server.send("PUT", `${apps}/${kind}/web`, workload(spec));
        expect([body.metadata.generation, templateHash(body)]).toEqual([1, templateHash(stored)]);
      }
      const { body } = await server.send("PUT", `${apps}/${kind}/web`, workload({ ...plain, hostNetwork: true }));
      expect([body.metadata.generation, body.spec.template.spec.hostNetwork]).toEqual([2, true]);
    },
  );

  it("that a release stored in a pod does not keep a client from changing its image", async () => {
    const stored = await store(pods, { metadata: { name: "web" }, spec: withZeros });
    const written = JSON.stringify(stored, (_, value) =>
      value === false ? undefined : value === "a:1" ? "a:2" : value,
    );
    expect((await server.send("PUT", `${pods}/web`, JSON.parse(written))).status).toBe(200);
  });
});
