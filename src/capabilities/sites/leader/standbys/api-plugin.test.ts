import { afterAll, beforeAll, expect, it } from "vitest";
import { accountTransport } from "#apiserver/authorization/account-transport.ts";
import { converted } from "#test/support/capabilities/compose/contract/converted.ts";
import { startTwoNamespaces, type TwoNamespaces } from "#test/support/two-namespaces.ts";
import { standbyAnnotation } from "../../contract/standby-annotation.ts";

let namespaces: TwoNamespaces;
beforeAll(async () => {
  namespaces = await startTwoNamespaces();
});
afterAll(() => namespaces.fleet.stop());

const labels = { app: "web" };
const podSpec = { containers: [{ name: "main", image: "v1" }] };
const annotated = (value: string | undefined) =>
  value === undefined ? {} : { annotations: { [standbyAnnotation]: value } };

it.each([
  ["Deployment", " 1\r\n", undefined, undefined],
  ["Deployment", "", undefined, undefined],
  ["StatefulSet", "0", undefined, undefined],
  ["Deployment", "1", "1", undefined],
  ["Deployment", "true", undefined, 'must be "1" for a standby for each pod, or "0" for none'],
  ["StatefulSet", "2", undefined, 'must be "1"'],
  ["Deployment", undefined, "1", "move it to the Deployment's own metadata"],
  ["DaemonSet", "1", undefined, "only Deployments and StatefulSets can have standbys"],
])("a %s with %j, and %j in its template: %s", async (kind, own, inTemplate, refusal) => {
  const template = { metadata: { labels, ...annotated(inTemplate) }, spec: podSpec };
  const metadata = { name: "", generateName: "web-", ...annotated(own) };
  const spec = { selector: { matchLabels: labels }, template };
  const { status, body } = await namespaces.team.tryCreate(kind, "", { metadata, spec });
  expect(status, body.message).toBe(refusal === undefined ? 201 : 422);
  expect(body.message ?? "").toContain(refusal ?? "");
});

it("a user with every right in a namespace reads orders, but neither writes one nor moves a pod", async () => {
  const { fleet, shop, team } = namespaces;
  await shop.in("team").create("RoleBinding", "everything", {
    roleRef: { apiGroup: "rbac.authorization.k8s.io", kind: "ClusterRole", name: "cluster-admin" },
    subjects: [{ kind: "ServiceAccount", namespace: "team", name: "user" }],
  });
  const pod = await team.create("Pod", "own", { spec: { ...podSpec, nodeName: "b1" } });
  await team.list("Standby");
  const spec = { podUid: pod.metadata.uid, epoch: 1, holder: "b1", standby: "b2", deciders: ["b1", "b2"] };
  expect((await team.tryCreate("Standby", "own", { spec })).body.message).toContain("only the fleet writes Standbys");

  const user = accountTransport(fleet.test.api, { namespace: "team", name: "user" });
  const body = { metadata: { name: "own", annotations: { "bramble.io/moved-from": "b1" } }, target: { name: "b2" } };
  const reply = await user.request({ method: "POST", path: "/api/v1/namespaces/team/pods/own/binding", body });
  expect(reply).toMatchObject({
    status: 403,
    body: { message: expect.stringContaining("only the fleet moves a pod") },
  });
});

it("a Compose service asks for a standby in deploy.labels", () => {
  const file = `services: { web: { image: v1, deploy: { labels: { ${standbyAnnotation}: "1" } } } }`;
  expect(converted(file).find("Deployment", "web").metadata.annotations[standbyAnnotation]).toBe("1");
});
