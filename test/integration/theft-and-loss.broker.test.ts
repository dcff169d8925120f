/** `bramble access` and `bramble boards remove --stolen`, over HTTPS against a real voter. */
import { X509Certificate } from "node:crypto";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { z } from "zod";
import { deploymentResource } from "#api/kinds/apps/deployment.ts";
import { podResource } from "#api/kinds/pod.ts";
import { secretResource } from "#api/kinds/secret.ts";
import { recordCertificate } from "#apiserver/authentication/certificate-records.ts";
import { boardRecordKey } from "#apiserver/joining/board-record.ts";
import { dismissExposures } from "#capabilities/theft/cli/stolen-boards.ts";
import {
  readTheftRecord,
  theftRecord,
  theftRecordName,
  unknownHolding,
} from "#capabilities/theft/contract/theft-record.ts";
import { successBody } from "#client/reply.ts";
import { clientSigner } from "#daemon/voter/fleet-key.ts";
import { writeKubeconfig } from "#platform/host/clients/kubeconfig.ts";
import { systemClock } from "#platform/host/system-clock.ts";
import { exportKeyPem } from "#platform/pki/board-key.ts";
import { keyAlgorithm, loadX509, signingAlgorithm } from "#platform/pki/x509.ts";
import { ownNamespacesAnnotation } from "#protocol/access/own-namespaces.ts";
import { overviewPath } from "#protocol/telemetry/overview.ts";
import { type RunningVoter, runVoter } from "#test/support/running-voter.ts";

const patiently = { timeout: 30_000, interval: 200 };
const shop = "/api/v1/namespaces/shop";
const rbac = "/apis/rbac.authorization.k8s.io/v1";
const listSchema = z.object({ credentials: z.array(z.looseObject({ id: z.string(), holder: z.string() })) });
let voter: RunningVoter;

beforeAll(async () => {
  voter = await runVoter();
  await voter.keepAdministrator();
  await create("/api/v1/namespaces", "shop", {});
}, 90_000);
afterAll(() => voter.stop());

async function send(method: "GET" | "POST" | "PATCH" | "DELETE", path: string, body?: object): Promise<unknown> {
  const contentType = method === "PATCH" ? "application/merge-patch+json" : undefined;
  return successBody(await voter.client.transport.request({ method, path, body, contentType }));
}

function create(path: string, name: string, { metadata, ...rest }: { metadata?: object; [field: string]: unknown }) {
  return send("POST", path, { metadata: { name, ...metadata }, ...rest });
}

async function succeed(line: string): Promise<string> {
  const { code, out, err } = await voter.bramble(line);
  expect(code, err).toBe(0);
  return out;
}

async function credentials() {
  return listSchema.parse(JSON.parse(await succeed("access list -o json"))).credentials;
}

async function statusWith(kubeconfig: string, path = `${shop}/pods`): Promise<number> {
  return (await (await voter.connect(kubeconfig)).api.request({ method: "GET", path })).status;
}

/** Resolves once the watch is open. */
async function openWatch(kubeconfig: string): Promise<{ isOpen: boolean }> {
  const fleet = await voter.connect(kubeconfig);
  const chunks = fleet.text(`${shop}/serviceaccounts`, { watch: "true" }, new AbortController().signal);
  const watch = { isOpen: false };
  const read = async () => {
    for await (const _ of chunks) watch.isOpen = true;
  };
  const end = () => {
    watch.isOpen = false;
  };
  read().then(end, end);
  await expect.poll(() => watch.isOpen, patiently).toBe(true);
  return watch;
}

/** As earlier releases made them: signed, and recorded nowhere. */
async function unrecordedAdministrator(file: string): Promise<string> {
  return voter.save(file, writeKubeconfig({ ...voter.place, ...(await (await voter.authority()).signAdmin()) }));
}

async function certifyUser(user: string, { isRecorded }: { isRecorded: boolean }): Promise<string> {
  const x509 = await loadX509();
  const keys = await crypto.subtle.generateKey(keyAlgorithm, true, ["sign", "verify"]);
  const request = await x509.Pkcs10CertificateRequestGenerator.create({ name: `CN=${user}`, keys, signingAlgorithm });
  const csrPem = request.toString("pem");
  const certificatePem = isRecorded
    ? atob(await clientSigner(voter.store, voter.place.caPem, systemClock).sign(btoa(csrPem), undefined))
    : await (await voter.authority()).signClient({ csrPem });
  const keyPem = await exportKeyPem(x509.PemConverter, keys.privateKey);
  return voter.save(`${user}-${isRecorded}`, writeKubeconfig({ ...voter.place, certificatePem, keyPem }));
}

function bindUsers(name: string, users: readonly string[]) {
  const subjects = users.map((user) => ({ kind: "User", name: user }));
  const roleRef = { apiGroup: "rbac.authorization.k8s.io", kind: "ClusterRole", name: "view" };
  return create(`${rbac}/namespaces/shop/rolebindings`, name, { roleRef, subjects });
}

describe("bramble access", { timeout: 90_000 }, () => {
  it("grants one role in one namespace, and ends only that grant's watch", async () => {
    const lost = await voter.save("lost", await succeed("access grant lost --role view -n shop"));
    const kept = await voter.save("kept", await succeed("access grant kept --role view"));
    await expect.poll(() => statusWith(lost), patiently).toBe(200);
    expect([await statusWith(lost, "/api/v1/pods"), await statusWith(lost, `${shop}/secrets`)]).toEqual([403, 403]);
    expect((await voter.connect(lost)).namespace).toBe("shop");
    expect(await credentials()).toContainEqual(expect.objectContaining({ id: "grant/lost", rights: "view in shop" }));
    const watches = [await openWatch(lost), await openWatch(kept)];

    expect(await voter.bramble("access revoke lost")).toEqual({ code: 0, out: "grant/lost is revoked\n", err: "" });
    expect(await statusWith(lost)).toBe(401);
    await expect.poll(() => watches.map(({ isOpen }) => isOpen), patiently).toEqual([false, true]);
    await succeed("access grant lost --role edit");
    expect(await statusWith(lost)).toBe(401);
    expect(await credentials()).toContainEqual(expect.objectContaining({ id: "grant/lost", rights: "edit" }));
  });

  it("warns of a grant in one namespace only if its accounts have roles elsewhere", async () => {
    await create("/api/v1/namespaces", "yard", {});
    const second = await voter.bramble("access grant second --role edit -n yard");
    expect(second).toMatchObject({ code: 0, err: expect.not.stringContaining("Warning") });

    const roleRef = { apiGroup: "rbac.authorization.k8s.io", kind: "ClusterRole", name: "edit" };
    const subjects = [{ kind: "ServiceAccount", namespace: "yard", name: "git" }];
    await create(`${rbac}/namespaces/shop/rolebindings`, "yard-git", { roleRef, subjects });
    const third = await voter.bramble("access grant third --role edit -n yard");
    expect(third.err).toContain("which have roles outside it: git (edit in shop).");
  });

  it("says what a grant gives, and what its revocation leaves", async () => {
    const wide = await voter.bramble("access grant wide --role edit");
    expect(wide.err).toMatch(/Warning: without -n, .* the tokens of other grants/);
    await succeed("access revoke wide");
    const tunnel = await voter.bramble("access grant tunnel --role bramble:tunnel -n yard");
    expect(tunnel).toMatchObject({ out: "", err: expect.stringContaining("leave out -n") });
    const { out, err } = await voter.bramble("access revoke third");
    expect(out + err).toContain("stay valid: yard/git.");
  });

  it("tells the holder of a grant its namespace, as the dashboard asks", async () => {
    const { api } = await voter.connect(
      await voter.save("clerk", await succeed("access grant clerk --role edit -n shop")),
    );
    const path = "/apis/authentication.k8s.io/v1/selfsubjectreviews";
    const ask = async (metadata: object) =>
      Object(successBody(await api.request({ method: "POST", path, body: { metadata } })));
    await expect
      .poll(async () => (await ask({ annotations: { [ownNamespacesAnnotation]: "" } })).metadata.annotations, patiently)
      .toEqual({ [ownNamespacesAnnotation]: "shop" });
    expect((await ask({})).metadata.annotations).toBeUndefined();
  });

  it.each([
    ["grant typo --role viewer", 'there is no role "viewer"'],
    ["grant typo --role view -n shed", "there is no namespace shed"],
    ["grant kept --role view", "already has a grant"],
    ["revoke grant/typo", 'there is no credential "grant/typo"'],
    ["revoke user/system:node:b1", "there is no credential"],
    ["revoke user/admin", "add --yes"],
  ])("refuses %s", async (line, message) => {
    expect(await voter.bramble(`access ${line}`)).toMatchObject({ out: "", err: expect.stringContaining(message) });
  });

  it("lists and revokes readers, browsers and tokens", async () => {
    const before = (await credentials()).map(({ id }) => id);
    await succeed("telemetry grant kept");
    await succeed("token create");
    await succeed("dashboard");
    const annotations = { "kubernetes.io/service-account.name": "default" };
    await create(`${shop}/secrets`, "ci", { metadata: { annotations }, type: "kubernetes.io/service-account-token" });
    await create(`${shop}/secrets`, "dashboard-device-abc", { type: "bramble.io/dashboard-device" });
    const added = (await credentials()).map(({ id }) => id).filter((id) => !before.includes(id));
    expect(added).toEqual([
      "dashboard/administrator",
      "browser/abc",
      "telemetry/kept",
      expect.stringMatching(/^join-token\/\w{6}$/),
      "token/shop/ci",
    ]);
    expect((await voter.bramble("access revoke kept")).err).toContain("give one of grant/kept, telemetry/kept");
    for (const id of added) await succeed(`access revoke ${id}`);
    expect((await credentials()).map(({ id }) => id)).toEqual(before);
  });

  it("lists and revokes a role that was given to everybody, and keeps the default bindings", async () => {
    expect((await credentials()).filter(({ id }) => id.includes("system:"))).toEqual([]);
    const defaults = await send("GET", `${rbac}/clusterrolebindings/system:basic-user`);
    const roleRef = { apiGroup: "rbac.authorization.k8s.io", kind: "ClusterRole", name: "view" };
    const subjects = [{ kind: "Group", name: "system:authenticated" }];
    await create(`${rbac}/clusterrolebindings`, "everybody", { roleRef, subjects });
    const id = "group/system:authenticated";
    expect(await credentials()).toContainEqual(expect.objectContaining({ id, rights: "view" }));
    await succeed(`access revoke ${id} --yes`);
    expect((await credentials()).map((each) => each.id)).not.toContain(id);
    expect(await send("GET", `${rbac}/clusterrolebindings/system:basic-user`)).toEqual(defaults);
  });

  it("lists a certificate of an earlier release once it is used, and revokes it alone", async () => {
    const laptop = await unrecordedAdministrator("laptop");
    const watch = await openWatch(laptop);
    const find = async () => (await credentials()).find(({ holder }) => holder === "admin");
    await expect.poll(find, patiently).toMatchObject({ rights: "everything", isCaller: false });
    await succeed(`access revoke ${(await find())?.id}`);
    await expect.poll(() => watch.isOpen, patiently).toBe(false);
    expect((await voter.bramble(`access list --kubeconfig ${laptop}`)).err).toContain("this certificate was revoked");
    expect(await find()).toBeUndefined();
  });

  it("revokes a person's roles and unrecorded certificate, and accepts a later one", async () => {
    await bindUsers("staff", ["first", "second"]);
    const unused = await certifyUser("first", { isRecorded: false });
    await succeed("access revoke user/first");
    const staff = await send("GET", `${rbac}/namespaces/shop/rolebindings/staff`);
    expect(staff).toMatchObject({ subjects: [{ name: "second" }] });
    await bindUsers("again", ["first"]);
    const later = await certifyUser("first", { isRecorded: true });
    await expect.poll(() => statusWith(later), patiently).toBe(200);
    expect(await statusWith(unused)).toBe(403);

    const watch = await openWatch(later);
    await send("DELETE", `${rbac}/namespaces/shop/rolebindings/again`);
    await expect.poll(() => watch.isOpen, patiently).toBe(false);
  });

  it("revokes all administrators, also unknown ones, and root on the voter gets back in", async () => {
    const unused = await unrecordedAdministrator("unused");
    const copy = await voter.save("copy", (await voter.directory.readAdminKubeconfig()) ?? "");
    await succeed("access revoke user/admin --yes");
    await expect.poll(async () => [await statusWith(unused), await statusWith(copy)], patiently).toEqual([403, 403]);
    expect(await voter.keepAdministrator()).toBe(true);
    expect(await succeed("access list")).toContain("admin.kubeconfig of b1, and its copies (you)");
    expect([await statusWith(unused), await statusWith(copy)]).toEqual([403, 403]);
  });

  it("shows the grants whose tokens a rekey has ended, until they are granted again", async () => {
    await succeed("telemetry grant display");
    const lists = async () => `${await succeed("access list")}${await succeed("telemetry list")}`;
    const ended = async () => (await lists()).match(/^\S+(?=.*ended by a rekey)/gm);
    expect(await ended()).toBeNull();
    // This is how the leader finds the Secrets after a rekey.
    for (const secret of ["bramble-access/secrets/kept-token", "bramble-telemetry/secrets/display-token"])
      await send("PATCH", `/api/v1/namespaces/${secret}`, { stringData: { "ca.crt": "the former CA" } });
    await expect.poll(ended, patiently).toEqual(["grant/kept", "telemetry/display", "display"]);
    await succeed("telemetry revoke display");
    await succeed("telemetry grant display");
    expect(await ended()).toEqual(["grant/kept"]);
  });

  it("lets a grant revoke itself, once that is confirmed", async () => {
    const own = await voter.save("own", await succeed("access grant own --role cluster-admin"));
    expect((await voter.bramble(`access revoke own --kubeconfig ${own}`)).err).toContain("add --yes");
    await succeed(`access revoke own --yes --kubeconfig ${own}`);
    expect(await statusWith(own)).toBe(401);
  });
});

describe("bramble boards remove --stolen", { timeout: 90_000 }, () => {
  const theftsSchema = z.object({ thefts: z.array(z.object({ items: z.array(z.object({ id: z.string() })) })) });
  const attentionSchema = z.object({ attention: z.array(z.object({ title: z.string() })) });

  async function onAttention(): Promise<readonly string[]> {
    const { api } = await voter.connect(voter.directory.adminKubeconfigPath);
    const { attention } = attentionSchema.parse(successBody(await api.request({ method: "GET", path: overviewPath })));
    return attention.flatMap(({ title }) => /^The stolen board van had (\S+):/.exec(title)?.[1] ?? []).sort();
  }

  async function createObjectsOfVan(): Promise<void> {
    const secret = (name: string, more: object = {}) =>
      create(`${shop}/secrets`, name, { stringData: { password: name }, ...more });
    const variant = (board: string) => ({
      labels: { "bramble.io/variant-of": "db" },
      annotations: { "bramble.io/nodes": `kubernetes.io/hostname=${board}` },
    });
    for (const name of ["db", "registry", "elsewhere"]) await secret(name);
    for (const board of ["van", "shed"]) await secret(`db-${board}`, { metadata: variant(board) });
    await secret("site", { type: "kubernetes.io/tls", stringData: { "tls.crt": "first", "tls.key": "first" } });
    await create("/apis/networking.k8s.io/v1/namespaces/shop/ingresses", "site", {
      spec: { tls: [{ secretName: "site" }], defaultBackend: { service: { name: "web", port: { number: 80 } } } },
    });
    await create("/api/v1/namespaces/kube-system/secrets", "backups", { stringData: { password: "first" } });
    await create("/apis/bramble.io/v1/backupschedules", "nightly", {
      spec: { repository: "/mnt/usb", board: "shed", secretName: "backups", suspend: true },
    });
    await create(`${shop}/pods`, "web", {
      spec: {
        nodeName: "van",
        imagePullSecrets: [{ name: "registry" }],
        containers: [{ name: "web", image: "web", imagePullPolicy: "Never", envFrom: [{ secretRef: { name: "db" } }] }],
        volumes: [{ name: "data", persistentVolumeClaim: { claimName: "data" } }],
      },
    });
  }

  it("lists what a board had whose pods are long gone, until it is changed or dismissed", async () => {
    const value = JSON.stringify({ publicKeySha256: "0".repeat(64) });
    await voter.store.transact({ compares: [], mutations: [{ type: "put", key: boardRecordKey("van"), value }] });
    await create("/api/v1/nodes", "van", {});
    await createObjectsOfVan();
    await send("PATCH", "/api/v1/nodes/van/status", { status: { conditions: [{ type: "Ready", status: "Unknown" }] } });
    const note = "/api/v1/namespaces/kube-system/configmaps/bramble-lost-board-van";
    await expect.poll(() => send("GET", note), patiently).toBeDefined();
    await send("DELETE", `${shop}/pods/web`, { gracePeriodSeconds: 0 });

    const out = await succeed("boards remove van --stolen");
    const open = [
      "backup-password/nightly",
      "claim/shop/data",
      "secret/shop/db",
      "secret/shop/db-van",
      "secret/shop/registry",
      "secret/shop/site",
    ];
    for (const id of [...open, "token/shop/default"]) expect(out).toContain(`${id} `);
    await expect.poll(onAttention, patiently).toEqual(open);

    await send("PATCH", `${shop}/secrets/site`, { stringData: { "tls.crt": "renewed for the same key" } });
    await send("PATCH", `${shop}/secrets/db-van`, { stringData: { another: "key" } });
    await send("DELETE", `${shop}/secrets/registry`);
    await send("PATCH", `${shop}/secrets/db`, { stringData: { password: "new" } });
    await succeed("boards dismiss van claim/shop/data");
    const left = open.filter((id) => id !== "secret/shop/db" && id !== "claim/shop/data");
    await expect.poll(onAttention, patiently).toEqual(left);
    await succeed("boards remove van --stolen");
    expect(await onAttention()).toEqual(left);

    expect((await voter.bramble("boards dismiss van secret/shop/typo")).err).toContain("has no item");
    expect((await voter.bramble("boards dismiss van --all")).err).toContain("backup-password/nightly stays");
    await expect.poll(onAttention, patiently).toEqual(["backup-password/nightly"]);
  });

  it("keeps the state out of the board's repository, until the schedule has a new place and password", async () => {
    await send("PATCH", "/api/v1/namespaces/kube-system/secrets/backups", { stringData: { password: "second" } });
    expect(await succeed("boards stolen van")).toMatch(/backup-password\/nightly .*new spec.repository/);
    expect((await voter.bramble("backup now")).err).toContain("the stolen board van could open the repository");
    await send("PATCH", "/apis/bramble.io/v1/backupschedules/nightly", { spec: { repository: "/mnt/second" } });
    await expect.poll(onAttention, patiently).toEqual([]);
    expect(await succeed("boards dismiss van --all")).toContain("nothing of van is left");
  });

  /** A board of the fleet that runs nothing, so the test reports the states of its pods. */
  async function addBoard(name: string, key: string): Promise<void> {
    const value = JSON.stringify({ publicKeySha256: key.repeat(64) });
    await voter.store.transact({ compares: [], mutations: [{ type: "put", key: boardRecordKey(name), value }] });
    await create("/api/v1/nodes", name, {});
  }

  async function runPod(name: string, spec: object): Promise<void> {
    await create(`${shop}/pods`, name, { spec });
    await send("PATCH", `${shop}/pods/${name}/status`, { status: { phase: "Running" } });
  }

  const endPod = (name: string) => send("DELETE", `${shop}/pods/${name}`, { gracePeriodSeconds: 0 });

  it("keeps an item open while a pod runs that has started with the stolen password", async () => {
    await addBoard("van", "2");
    await addBoard("barn", "3");
    await create(`${shop}/secrets`, "panel", { stringData: { password: "first" } });
    const envFrom = [{ secretRef: { name: "panel" } }];
    const containers = [{ name: "panel", image: "panel", imagePullPolicy: "Never", envFrom }];
    await runPod("on-van", { nodeName: "van", containers });
    await succeed("boards remove van --stolen");
    await runPod("successor", { nodeName: "barn", containers });
    const { uid = "" } = (await voter.client.get(podResource, { namespace: "shop", name: "successor" })).metadata;
    const readRecord = async () => readTheftRecord(await voter.client.get(secretResource, theftRecordName("van")));
    await expect.poll(async () => JSON.stringify(await readRecord()), patiently).toContain(uid);

    await send("PATCH", `${shop}/secrets/panel`, { stringData: { password: "second" } });
    expect(await succeed("boards stolen van")).toMatch(/secret\/shop\/panel .*The pod successor runs with stolen/);
    expect((await voter.bramble("boards dismiss van --all")).err).toContain("secret/shop/panel stays on the list");
    await expect.poll(onAttention, patiently).toEqual(["secret/shop/panel"]);
    await runPod("restarted", { nodeName: "barn", containers });
    await endPod("successor");
    await expect.poll(onAttention, patiently).toEqual([]);
    expect(await succeed("boards dismiss van --all")).toContain("nothing of van is left");
    await endPod("restarted");
  });

  it("lists the passwords that release 0.7.0 has left in a Compose service, and notices their return", async () => {
    await addBoard("van", "4");
    const privateKey = "PrivateKey = first-key";
    await create(`${shop}/configmaps`, "vpn-wg0-conf", { data: { "wg0.conf": privateKey } });
    const specWith = (password: string) => ({
      containers: [
        {
          name: "vpn",
          image: "vpn",
          imagePullPolicy: "Never",
          args: ["--requirepass", password],
          readinessProbe: { exec: { command: ["echo", `-p${password}`] } },
          env: [
            { name: "ConnectionStrings__Default", value: `Host=db;Password=${password}` },
            { name: "TZ", value: "UTC" },
          ],
        },
      ],
      volumes: [{ name: "wg0-conf", configMap: { name: "vpn-wg0-conf" } }],
    });
    const labels = { app: "vpn" };
    const deployments = "/apis/apps/v1/namespaces/shop/deployments";
    const strategy = { rollingUpdate: { maxUnavailable: 1 } };
    const template = { metadata: { labels }, spec: { nodeName: "van", ...specWith("first-password") } };
    await create(deployments, "vpn", { spec: { selector: { matchLabels: labels }, strategy, template } });
    const runVpn = async (nodeName: string, password: string) => {
      await send("PATCH", `${deployments}/vpn`, { spec: { template: { spec: { nodeName, ...specWith(password) } } } });
      const findPod = async () => {
        const { items } = await voter.client.list(podResource, { namespace: "shop", labelSelector: "app=vpn" });
        return items.find(({ spec }) => spec.nodeName === nodeName && spec.containers[0]?.args?.includes(password));
      };
      await expect.poll(findPod, patiently).toBeDefined();
      await send("PATCH", `${shop}/pods/${(await findPod())?.metadata.name}/status`, { status: { phase: "Running" } });
    };
    await runVpn("van", "first-password");

    const out = await succeed("boards remove van --stolen");
    expect(out).toMatch(/deployment\/shop\/vpn .*Look at: command, health check, ConnectionStrings__Default, TZ\./);
    expect(out).toMatch(/configmap\/shop\/vpn-wg0-conf .*Replace each password/);
    expect(out).toMatch(/Not listed.*\n- the values of pods that left/);
    expect(out).not.toMatch(/first-password|first-key|kube-root-ca/);

    await runVpn("barn", "second-password");
    await succeed("boards dismiss van --all");
    await expect.poll(onAttention, patiently).toEqual([]);
    await runVpn("barn", "first-password");
    await expect.poll(onAttention, patiently).toEqual(["deployment/shop/vpn"]);
    expect(await succeed("boards dismiss van deployment/shop/vpn")).toContain("nothing of van is left");
    await send("DELETE", `${deployments}/vpn`);
  });

  it("gives `rollout undo` the new password, also after the list is dismissed", async () => {
    await addBoard("van", "5");
    await create(`${shop}/secrets`, "admin", { stringData: { password: "first" } });
    const labels = { app: "admin" };
    const envFrom = [{ secretRef: { name: "admin" } }];
    const spec = { containers: [{ name: "admin", image: "admin", imagePullPolicy: "Never", envFrom }] };
    const annotations = { "bramble.io/auto-rollback": "true", "bramble.io/restart-on-change": "true" };
    await create("/apis/apps/v1/namespaces/shop/deployments", "admin", {
      metadata: { annotations },
      spec: { replicas: 0, selector: { matchLabels: labels }, template: { metadata: { labels }, spec } },
    });
    await runPod("admin-on-van", { nodeName: "van", ...spec });
    await expect.poll(() => succeed("get secrets -n shop"), patiently).toContain("admin.kept-");
    await succeed("boards remove van --stolen");
    await send("PATCH", `${shop}/secrets/admin`, { stringData: { password: "second" } });
    await expect.poll(() => succeed("rollout history deploy/admin -n shop"), patiently).toMatch(/^2 /m);
    const readTemplate = async () =>
      (await voter.client.get(deploymentResource, { namespace: "shop", name: "admin" })).spec.template;
    const withNewPassword = await readTemplate();
    await succeed("boards dismiss van --all");

    await succeed("rollout undo deploy/admin -n shop");
    await expect.poll(() => succeed("get events -n shop"), patiently).toContain("The undo takes the present values");
    expect(await readTemplate()).toEqual(withNewPassword);
    expect(await succeed("boards dismiss van secret/shop/admin")).toContain("nothing of van is left");
  });

  it("keeps a list that cannot be read, until its item is dismissed by name", async () => {
    await create("/api/v1/namespaces/kube-system/secrets", "bramble-stolen-board-van", {
      type: "bramble.io/stolen-board",
    });
    expect((await voter.bramble("boards dismiss van --all")).err).toContain("unknown/record stays");
    expect(await succeed("boards dismiss van unknown/record")).toContain("nothing of van is left");
  });

  it("dismisses an item although the leader writes to the list at the same moment", async () => {
    const items = ["one", "two"].map((name) => unknownHolding(name, "a password"));
    const record = await voter.client.create(secretResource, theftRecord("van", items));
    const update = vi.spyOn(voter.client, "update").mockImplementationOnce(async (resource, object) => {
      await voter.client.mergePatch(secretResource, record.metadata, { metadata: { labels: { written: "yes" } } });
      return voter.client.update(resource, object);
    });
    expect(await dismissExposures(voter.client, "van", ["unknown/one"])).toEqual([items[1]]);
    update.mockRestore();
    expect(await succeed("boards dismiss van unknown/two")).toContain("nothing of van is left");
  });

  it("keeps no list for a mistyped name", async () => {
    expect((await voter.bramble("boards remove vna --stolen")).err).toContain('"vna" not found');
    expect(theftsSchema.parse(JSON.parse(await succeed("boards stolen -o json"))).thefts).toEqual([]);
  });

  it("asks for new keys for a former voter whose kubeconfig was revoked first, and lists its backups", async () => {
    const value = JSON.stringify({ publicKeySha256: "1".repeat(64) });
    await voter.store.transact({ compares: [], mutations: [{ type: "put", key: boardRecordKey("shed"), value }] });
    const { certificatePem } = await (await voter.authority()).signAdmin();
    const options = { store: voter.store, clock: systemClock };
    await recordCertificate(options, new X509Certificate(certificatePem), { isNew: true, voter: "shed" });
    await succeed("access revoke user/admin --yes");
    await expect
      .poll(() => voter.keepAdministrator().then(() => voter.bramble("access list")), patiently)
      .toMatchObject({ code: 0 });
    const out = await succeed("boards remove shed --stolen");
    expect(out).toMatch(/keys\/fleet .*bramble rekey/);
    expect(out).toMatch(/backups\/nightly .*bramble rekey/);
    expect(out).toMatch(/secret\/shop\/db .*Unchanged: password/);

    expect((await voter.bramble("boards dismiss shed --all")).err).toMatch(/keys\/fleet stays.*bramble rekey/);
    expect(await succeed("boards stolen shed")).toContain("keys/fleet");
    expect(await succeed("boards dismiss shed keys/fleet backup-password/nightly")).toContain("nothing of shed");
  });
});
