/** The commands that bramble shares with kubectl, beside the real kubectl, against a real API server. */
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, describe, expect, it, vi } from "vitest";
import { connectAsAdministrator } from "#platform/host/clients/administrator.ts";
import { Kubectl } from "#test/support/apiserver/streams/run-kubectl.ts";
import { StreamFleet } from "#test/support/apiserver/streams/stream-fleet.ts";
import type { Loose } from "#test/support/apiserver/test-api.ts";
import { brambleCommand } from "#test/support/cli/bramble-command.ts";

// One test runs kubectl and bramble up to ten times.
vi.setConfig({ testTimeout: 60_000 });

const fleet = await StreamFleet.open();
afterAll(() => fleet.close());
const api = fleet.https.fleet;
const realKubectl = new Kubectl(fleet.kubeconfig);
const connection = await connectAsAdministrator({ dataDir: fleet.directory, kubeconfig: fleet.kubeconfig });

const tryBramble = (line: string | string[], runEditor = async (_path: string) => {}) =>
  brambleCommand(line, { actions: { connect: async () => connection, runEditor } });

async function bramble(line: string | string[]): Promise<string> {
  const { code, out, err } = await tryBramble(line);
  expect(code, err).toBe(0);
  return out;
}

async function kubectl(line: string): Promise<string> {
  const { code, stdout, stderr } = await realKubectl.run(["--cache-dir", fleet.directory, ...line.split(" ")]);
  expect(code, stderr).toBe(0);
  return stdout.toString();
}

function save(name: string, content: string | Buffer): string {
  writeFileSync(join(fleet.directory, name), content);
  return join(fleet.directory, name);
}

const read = async (object: string): Promise<Loose> => JSON.parse(await bramble(`get ${object} -o json`));
const readContainer = async (name: string) => (await read(`deployment/${name}`)).spec.template.spec.containers[0];

function saveDeployment(name: string, container: object, annotations?: object): string {
  const labels = { app: "web" };
  const template = { metadata: { labels }, spec: { containers: [{ name: "main", image: "web:1", ...container }] } };
  const spec = { selector: { matchLabels: labels }, template };
  const manifest = { apiVersion: "apps/v1", kind: "Deployment", metadata: { name, annotations }, spec };
  return save("web.json", JSON.stringify(manifest));
}

describe("bramble apply and kubectl apply in turn", () => {
  const env = (...names: string[]) => names.map((name) => ({ name, value: name }));
  const versions = [
    { env: env("A", "B"), readinessProbe: { exec: { command: ["true"] } }, livenessProbe: { tcpSocket: { port: 1 } } },
    { image: "web:2", env: env("B", "C"), livenessProbe: { httpGet: { port: 80 } } },
    { image: "web:3", env: env("D") },
  ];
  const tools: Record<string, (file: string) => Promise<string>> = {
    b: (file) => bramble(`apply -f ${file}`),
    k: (file) => kubectl(`apply --validate=false -f ${file}`),
    s: (file) => kubectl(`apply --validate=false --server-side -f ${file}`),
  };

  it.each(["bkb", "kbk", "bsb"])("give what a new object would have, in the order %s", async (order) => {
    for (const [index, version] of versions.entries()) {
      await tools[order.charAt(index)]?.(saveDeployment(order, version, index === 0 ? { note: "first" } : undefined));
      await bramble(`apply -f ${saveDeployment(`${order}-${index}`, version)}`);
      const { metadata, spec } = await read(`deployment/${order}`);
      expect(spec).toEqual((await read(`deployment/${order}-${index}`)).spec);
      expect(metadata.annotations?.note).toBe(index === 0 ? "first" : undefined);
    }
  });

  it("keep the fields of others, and find nothing to change in the same manifest", async () => {
    await bramble(`apply -f ${saveDeployment("scaled", versions[0] ?? {})}`);
    await bramble("scale deployment/scaled --replicas 3");
    const file = saveDeployment("scaled", {});
    await kubectl(`apply --validate=false -f ${file}`);
    expect(await bramble(`diff -f ${file}`)).toBe("");
    await bramble(`apply -f ${file}`);
    expect(await bramble(`apply -f ${file}`)).toBe("deployment.apps/scaled unchanged\n");
    expect((await read("deployment/scaled")).spec.replicas).toBe(3);
  });

  it("keep the name of a variable whose value another program has set", async () => {
    await bramble(`apply -f ${saveDeployment("shared", { env: env("A") })}`);
    await kubectl("set env deployment/shared A=changed");
    await bramble(`apply -f ${saveDeployment("shared", {})}`);
    expect((await readContainer("shared")).env).toEqual([{ name: "A", value: "changed" }]);
  });

  it("overwrite what `bramble set` has changed", async () => {
    const file = saveDeployment("reset", { env: env("A") });
    await bramble(`apply -f ${file}`);
    await bramble("set image deployment/reset main=web:9");
    await bramble("set env deployment/reset A=changed");
    await bramble(`apply -f ${saveDeployment("reset", {})}`);
    expect(await readContainer("reset")).toMatchObject({ image: "web:1" });
    expect((await readContainer("reset")).env).toBeUndefined();
  });
});

describe("the result equals kubectl's", () => {
  const text = save("notes.txt", "\uFEFFzwölf\r\n");
  const binary = save("logo.png", Buffer.of(0xff, 0xfe, 0));
  const variables = save("a.env", '\uFEFF# comment\r\nA="1"\r\n\r\nB=x=y\r\nC=\r\n');

  it.each([
    `create configmap NAME --from-literal=a=b=c --from-literal=empty= --from-file=${text} --from-file=logo=${binary}`,
    `create configmap NAME --from-env-file=${variables}`,
    `create secret generic NAME --type=example --from-literal=a=b --from-file=${binary}`,
    "create secret docker-registry NAME --docker-server=r.example --docker-username=a --docker-password=b",
    "create deployment NAME --image=r.example:5000/farm/web:1 --port=80 --replicas=2 -- sleep 1",
    "create ingress NAME --rule=a.example/*=web:80,tls=cert --rule=a.example/api=api:http",
    "create rolebinding NAME --clusterrole=view --user=anna --group=devs --serviceaccount=default:ci",
  ])("%s", async (line) => {
    const [, kind] = line.split(" ");
    const create = async (run: typeof kubectl) => {
      const out = await run(line.replace("NAME", "same"));
      const { metadata, ...content } = await read(`${kind}/same`);
      await bramble(`delete ${kind}/same`);
      return { out, labels: metadata.labels, content };
    };
    expect(await create(bramble)).toEqual(await create(kubectl));
  });

  it.each([
    "set image deployment/NAME *=web:2",
    "set env deployment/NAME A=new B- C= -e D=4",
    "set env deployment/NAME --from=configmap/settings --prefix=APP_",
    'patch deployment NAME -p {"spec":{"replicas":4}}',
  ])("%s", async (line) => {
    await api.send("POST", "/api/v1/namespaces/default/configmaps", {
      metadata: { name: "settings" },
      data: { "db.host": "x" },
    });
    const change = async (run: typeof kubectl) => {
      await bramble(`apply -f ${saveDeployment("same", { env: ["A", "B"].map((name) => ({ name, value: "1" })) })}`);
      const out = await run(line.replace("NAME", "same"));
      const { spec } = await read("deployment/same");
      await bramble("delete deployment/same");
      const [container] = spec.template.spec.containers;
      container.env.sort((one: Loose, other: Loose) => one.name.localeCompare(other.name));
      return { out, spec };
    };
    expect(await change(bramble)).toEqual(await change(kubectl));
  });

  it("expose", async () => {
    await bramble("create deployment shop --image=shop:1 --port=8080");
    const expose = async (run: typeof kubectl) => {
      const out = await run("expose deployment shop --port=80 --target-port=8080");
      const { metadata, spec } = await read("service/shop");
      await bramble("delete service/shop");
      return [out, metadata.labels, spec.selector, spec.ports];
    };
    expect(await expose(bramble)).toEqual(await expose(kubectl));
  });
});

it("replaces a Secret from a dry run on the client", async () => {
  await bramble("create secret generic db --from-literal=password=old");
  const { out } = await brambleCommand(
    "create secret generic db --from-literal=password=new --dry-run=client -o yaml",
    {},
  );
  expect(await bramble(`apply -f ${save("db.yaml", out)}`)).toBe("secret/db configured\n");
  expect((await read("secret/db")).data).toEqual({ password: btoa("new") });
});

it.each([
  ["create secret generic a --from-literal=hunter2", "has no key: write KEY=VALUE"],
  ["create configmap a --from-literal=k=1 --from-literal=k=2", "the key k is given twice"],
  [`create configmap a --from-file=${save("large", Buffer.alloc(2 ** 20 + 1))}`, "1 MiB at most"],
  [`create secret tls a --cert=${fleet.kubeconfig} --key=${fleet.kubeconfig}`, "are not a certificate and its key"],
  ["set image pod/web other=web:2", "has no container other: name one of main"],
  ["set env pod/web", "give either changes or --list"],
  ["patch pod web -p [1]", "--patch must be an object"],
  ["wait pod/web --for=condition=Ready=false --timeout=2s", "timed out waiting"],
  ["explain pod.spec.nothing", "pod.spec has no field nothing"],
])("refuses `%s`", async (line, message) => {
  expect(await tryBramble(line)).toMatchObject({ code: 1, err: expect.stringContaining(message) });
});

it("lists boards, waits for a condition, and explains a field", async () => {
  await api.send("POST", "/api/v1/nodes", { metadata: { name: "b1" } });
  expect(await bramble("get boards")).toMatch(/^NAME .*\nb1 /);
  expect(await bramble("boards ls")).toBe(await bramble("get nodes"));
  expect(await bramble("wait pods --all --for=condition=ready")).toBe("pod/web condition met\n");
  expect(await bramble("explain backupschedule.spec")).toMatch(
    /^BackupSchedule\.spec: object\n.*^ {2}repository.*: string\n {6}\w/ms,
  );
});

it("waits for the deletion of objects that are replaced under their names", async () => {
  const create = () => Promise.all(["first", "second"].map((name) => bramble(`create configmap ${name}`)));
  await create();
  let replacements = 0;
  const meanwhile = async () => {
    replacements += 1;
    await bramble("delete configmap first second");
    await create();
  };
  const actions = { connect: async () => connection };
  const { out } = await brambleCommand("wait configmap first second --for=delete --timeout=5s", { actions, meanwhile });
  expect([out, replacements]).toEqual(["configmap/first condition met\nconfigmap/second condition met\n", 1]);
});

it("exposes a workload only if its selector has no expressions", async () => {
  const expose = async (name: string, matchExpressions: readonly object[]) => {
    const manifest = JSON.parse(readFileSync(saveDeployment(name, {}), "utf8"));
    manifest.spec.selector.matchExpressions = matchExpressions;
    await bramble(`apply -f ${save(`${name}.json`, JSON.stringify(manifest))}`);
    return tryBramble(`expose deployment/${name} --port=80`);
  };
  const { err } = await expose("narrow", [{ key: "canary", operator: "DoesNotExist" }]);
  expect(err).toContain("does not select pods by plain labels");
  expect(await expose("wide", [])).toMatchObject({ code: 0 });
});

it.each(["set env deployment/from-git A=1", 'patch deployment/from-git -p {"spec":{"replicas":2}}'])(
  "warns that a source takes `%s` back",
  async (line) => {
    await bramble(`apply -f ${saveDeployment("from-git", {}, { "bramble.io/source": "default/farm" })}`);
    expect((await tryBramble(line)).err).toContain("Warning: the ManifestSource default/farm applies from-git");
  },
);

it("names the role that lets a user read RolloutPolicies", async () => {
  const { administrator, board } = fleet.https;
  const ofBoard = readFileSync(fleet.kubeconfig, "utf8")
    .replace(btoa(administrator.cert), btoa(board.cert))
    .replace(btoa(administrator.key), btoa(board.key));
  const connect = () => connectAsAdministrator({ dataDir: fleet.directory, kubeconfig: save("other", ofBoard) });
  const { err } = await brambleCommand("get rolloutpolicies", { actions: { connect } });
  expect(err).toContain("a ClusterRoleBinding to bramble:rollout-policy-reader\n");
});

describe("bramble edit", () => {
  const replace = (path: string, from: string, to: string) =>
    writeFileSync(path, readFileSync(path, "utf8").replace(from, to).replaceAll("\n", "\r\n"));

  it("opens the editor again after a mistake, and keeps what others have changed meanwhile", async () => {
    await bramble("create deployment edited --image=web:1");
    const seen: string[] = [];
    const outcome = await tryBramble("edit deployment edited", async (path) => {
      seen.push(readFileSync(path, "utf8"));
      if (seen.length > 1) return replace(path, "replicas: -2", "replicas: 2");
      replace(path, "replicas: 1", "replicas: -2");
      await bramble("set image deployment/edited web=web:2");
    });
    expect(outcome).toEqual({ code: 0, out: "deployment.apps/edited edited\n", err: "" });
    expect(seen[1]).toMatch(/^# Not saved: .*spec\.replicas/m);
    expect((await read("deployment/edited")).spec.replicas).toBe(2);
    expect((await readContainer("edited")).image).toBe("web:2");
    expect((await tryBramble("edit deployment edited")).err).toBe("Edit cancelled, no changes made.\n");
  });

  it("leaves no copy of a Secret behind if the editor fails", async () => {
    await bramble("create secret generic unedited --from-literal=password=hunter2");
    let file = "";
    const { code, err } = await tryBramble("edit secret/unedited", async (path) => {
      file = path;
      throw new Error("the editor has failed");
    });
    expect([code, err, existsSync(file)]).toEqual([1, "bramble: the editor has failed\n", false]);
  });

  it("keeps the file if somebody has changed the same field", async () => {
    await bramble("create deployment raced --image=web:1");
    vi.stubEnv("TMPDIR", fleet.directory);
    const { code, err } = await tryBramble("edit deployment/raced", async (path) => {
      replace(path, "replicas: 1", "replicas: 2");
      await bramble("scale deployment/raced --replicas 5");
    }).finally(() => vi.unstubAllEnvs());
    const [, path = ""] = /same fields .* kept in (\S+)/.exec(err) ?? [];
    expect([code, readFileSync(path, "utf8")]).toEqual([1, expect.stringContaining("replicas: 2")]);
    expect((await read("deployment/raced")).spec.replicas).toBe(5);
  });
});
