import { describe, expect, it } from "vitest";
import { containerSchema } from "#api/kinds/container.ts";
import { podSchema } from "#api/kinds/pod.ts";
import { kernelDate } from "#lib/dates.ts";
import { podObject } from "#test/support/agent/test-board.ts";
import { findFreeAddress } from "./address-book.ts";
import { appArmorOf } from "./container-security.ts";
import { containerSpec, sandboxSpec } from "./container-spec.ts";
import { resolveFieldRef, resourceValue } from "./downward-api.ts";
import { expandVariables, missingVariable } from "./expand.ts";
import { observePod } from "./observed-pod.ts";
import { describeOmittedEntries, hostsFile, podHostname, resolvConf } from "./pod-files.ts";

const aPod = (spec: object = {}, metadata: object = {}) => podSchema.parse(podObject("web", spec, metadata));

describe("expand", () => {
  const variables = new Map([
    ["A", "1"],
    ["B", "$(A)"],
  ]);
  it.each([
    ["$(A)", "1"],
    ["x$(A)$(A)y", "x11y"],
    ["$(B)", "$(A)"],
    ["$$(A)", "$(A)"],
    ["$$$(A)", "$1"],
    ["$(NONE) $A $", "$(NONE) $A $"],
    ["$(A", "$(A"],
  ])("%s becomes %s", (text, expected) => expect(expandVariables(text, variables)).toBe(expected));
});

it("a name without a value is found, where no directory may be called by it", () => {
  const variables = new Map([["A", "1"]]);
  expect(missingVariable("$(A)/$$(B)/x", variables)).toBeUndefined();
  expect(missingVariable("$(A)/$(B)", variables)).toBe("B");
});

describe("the downward fields", () => {
  const place = { hostAddress: "10.99.0.1", podAddress: "10.42.1.2", allocatable: { memory: "1Gi" } };
  const pod = aPod({}, { labels: { app: "web", __proto__x: "y" }, annotations: { note: 'say "hi"' } });
  it.each([
    ["metadata.labels['app']", "web"],
    ["metadata.labels['constructor']", ""],
    ["metadata.annotations", 'note="say \\"hi\\""'],
    ["status.podIP", "10.42.1.2"],
    ["spec.nodeName", "b1"],
    ["spec.containers", undefined],
  ])("%s is %s", (path, expected) => expect(resolveFieldRef(pod, place, path)).toBe(expected));

  it("rounds resources up to the divisor, and falls back on what the board has", () => {
    const [container] = aPod({ containers: [{ name: "main", resources: { limits: { cpu: "1500m" } } }] }).spec
      .containers;
    if (container === undefined) throw new Error("the pod has no container");
    expect(resourceValue(container, place, "limits.cpu", "0")).toBe("2");
    expect(resourceValue(container, place, "limits.cpu", "1m")).toBe("1500");
    expect(resourceValue(container, place, "limits.memory", "1Mi")).toBe("1024");
    expect(resourceValue(container, place, "requests.memory", "1")).toBe("0");
    expect(resourceValue(container, place, "cpu", "1")).toBeUndefined();
  });
});

describe("freeAddress", () => {
  it("takes the lowest from .2 up, and never the broadcast address", () => {
    expect(findFreeAddress("10.42.1.0/24", new Set())).toBe("10.42.1.2");
    expect(findFreeAddress("10.42.1.0/24", new Set(["10.42.1.2", "10.42.1.4"]))).toBe("10.42.1.3");
    expect(findFreeAddress("10.42.1.0/30", new Set(["10.42.1.2"]))).toBeUndefined();
    expect(findFreeAddress("nonsense", new Set())).toBeUndefined();
  });
});

describe("a pod's files", () => {
  const resolution = {
    clusterDns: "10.43.0.10",
    boardResolvConf: "# mine\nnameserver 192.0.2.1\nsearch farm.example\noptions ndots:2 rotate\n",
  };

  it("names the pod in its subdomain", () => {
    const pod = aPod({ hostname: "db-0", subdomain: "db" });
    const text = hostsFile(pod, "10.42.1.2", "");
    expect(text).toContain("10.42.1.2\tdb-0.db.default.svc.cluster.local\tdb-0\n");
    expect(text.startsWith("# Kubernetes-managed hosts file.\n")).toBe(true);
  });

  it("calls the host by its whole name where the pod asks for it, and says when that is too long for the kernel", () => {
    const hostOf = (hostname: string) => podHostname(aPod({ hostname, subdomain: "db", setHostnameAsFQDN: true }));
    expect(hostOf("db-0")).toBe("db-0.db.default.svc.cluster.local");
    expect(() => hostOf("a".repeat(40))).toThrow(/cannot apply setHostnameAsFQDN/);
  });

  it("adds the pod's names to the board's on the board's own network", () => {
    const hostAliases = [{ ip: "192.0.2.1", hostnames: ["printer", "scanner"] }];
    const text = hostsFile(aPod({ hostNetwork: true, hostAliases }), undefined, "127.0.0.1\tlocalhost b1\n");
    expect(text).toMatch(/\n127\.0\.0\.1\tlocalhost b1\n\n?192\.0\.2\.1\tprinter\tscanner\n$/);
  });

  it.each([
    [
      "ClusterFirst",
      {},
      "nameserver 10.43.0.10\nsearch default.svc.cluster.local svc.cluster.local cluster.local farm.example\noptions ndots:5\n",
    ],
    ["Default", {}, "nameserver 192.0.2.1\nsearch farm.example\noptions ndots:2 rotate\n"],
    [
      "None",
      { nameservers: ["192.0.2.9"], options: [{ name: "ndots", value: "1" }] },
      "nameserver 192.0.2.9\noptions ndots:1\n",
    ],
    [
      "Default",
      { options: [{ name: "ndots", value: "4" }] },
      "nameserver 192.0.2.1\nsearch farm.example\noptions ndots:4 rotate\n",
    ],
  ])("resolves names by policy %s with %j", (dnsPolicy, dnsConfig, expected) => {
    expect(resolvConf(aPod({ dnsPolicy, dnsConfig }), resolution)).toBe(expected);
  });

  it("never makes a line of a stored value", () => {
    const dnsConfig = {
      nameservers: ["192.0.2.7\n", "192.0.2.8\nnameserver 192.0.2.9"],
      searches: ["a.example", "b\roptions debug"],
      options: [{ name: "ndots", value: "1\nsearch c" }, {}],
    };
    const pod = aPod({
      dnsPolicy: "None",
      dnsConfig,
      hostAliases: [{ ip: "192.0.2.1 a\n192.0.2.2", hostnames: ["b"] }],
    });
    expect(resolvConf(pod, resolution)).toBe("nameserver 192.0.2.7\nsearch a.example\n");
    expect(hostsFile(pod, undefined, "")).not.toContain("192.0.2.");
    expect(describeOmittedEntries(pod)).toHaveLength(4);
  });

  it("leaves out the board's lone dot, and servers on an interface that the pod does not have", () => {
    const board = { ...resolution, boardResolvConf: "nameserver fe80::1%eth0\nnameserver 192.0.2.1\nsearch .\n" };
    expect(resolvConf(aPod(), board)).toContain(" svc.cluster.local cluster.local\n");
    expect(resolvConf(aPod({ dnsPolicy: "Default" }), board)).toBe("nameserver 192.0.2.1\n");
    expect(resolvConf(aPod({ hostNetwork: true }), board)).toContain("nameserver fe80::1%eth0\n");
  });

  it("asks the board's resolver while nobody answers the fleet's names", () => {
    expect(resolvConf(aPod(), { ...resolution, clusterDns: undefined })).toContain("nameserver 192.0.2.1\n");
  });
});

describe("containerSpec", () => {
  const specOf = (container: object, pod: object = {}, imageUser = "", metadata: object = {}) => {
    const parsed = aPod({ containers: [{ name: "main", image: "i", ...container }], ...pod }, metadata);
    const [first] = parsed.spec.containers;
    const [sandbox] = observePod("u", [
      {
        id: "s",
        labels: { "bramble.io/role": "sandbox" },
        state: "running",
        pid: 1,
        exitCode: 0,
        outOfMemory: false,
        error: "",
        imageId: "",
        createdAtMs: kernelDate(0),
        startedAtMs: kernelDate(0),
        finishedAtMs: undefined,
      },
    ]).sandboxes;
    if (first === undefined || sandbox === undefined) throw new Error("the pod is incomplete");
    const start = { container: first, role: "app", sandbox, attempt: 0, backoffLevel: 0, boardRestarts: 0 } as const;
    const variables = new Map([["A", "1"]]);
    const boardMemoryBytes = 4 * 2 ** 30;
    return containerSpec(parsed, start, {
      variables,
      mounts: [],
      devices: [],
      image: { name: "hello:1", user: imageUser },
      seccompProfile: undefined,
      boardMemoryBytes,
      bootId: "b",
    });
  };

  it("turns requests and limits into what the engine enforces", () => {
    const resources = { requests: { cpu: "250m" }, limits: { cpu: "500m", memory: "64Mi" } };
    expect(specOf({ resources }).resources).toMatchObject({ cpuShares: 256, cpuMilli: 500, memoryBytes: 67_108_864 });
    expect(specOf({}).resources).toEqual({ cpuShares: 2, oomScoreAdjust: 1000 });
    const none = { limits: { cpu: "0", memory: "0" }, requests: { cpu: "1000" } };
    expect(specOf({ resources: none }).resources).toEqual({ cpuShares: 262_144, oomScoreAdjust: 999 });
  });

  it.each([
    ["Guaranteed", { requests: { cpu: "1", memory: "1Gi" }, limits: { cpu: "1", memory: "1Gi" } }, -997],
    ["Burstable", { requests: { memory: "1Gi" } }, 750],
    ["Burstable without a request for memory", { requests: { cpu: "1" } }, 999],
    ["Burstable on nearly the whole board", { requests: { memory: "4Gi" } }, 2],
  ])("ends what is %s when its turn has come", (_, resources, expected) => {
    expect(specOf({ resources }).resources.oomScoreAdjust).toBe(expected);
  });

  it("ends a pod's sandbox, whose loss would end all of the pod, after everything else", () => {
    expect(sandboxSpec(aPod(), undefined, 0).resources.oomScoreAdjust).toBe(-998);
  });

  it("leaves a sandbox without a filter of system calls, unless containers see its process", () => {
    expect(sandboxSpec(aPod(), undefined, 0).security.seccomp).toBe("unconfined");
    for (const spec of [{ shareProcessNamespace: true }, { hostPID: true }])
      expect(sandboxSpec(aPod(spec), undefined, 0).security).not.toHaveProperty("seccomp");
  });

  it("runs with the runtime of the pod's class", () => {
    const metadata = { annotations: { "bramble.io/runtime-handler": "nvidia" } };
    expect(specOf({}, {}, "", metadata).runtime).toBe("nvidia");
    expect(specOf({}).runtime).toBeUndefined();
  });

  it("takes security profiles from the container, else from its pod", () => {
    const securityContext = { seccompProfile: { type: "Unconfined" }, appArmorProfile: { type: "Unconfined" } };
    expect(specOf({}, { securityContext }).security).toMatchObject({ seccomp: "unconfined", appArmor: "unconfined" });
    const own = {
      seccompProfile: { type: "RuntimeDefault" },
      appArmorProfile: { type: "Localhost", localhostProfile: "tight" },
      procMount: "Unmasked",
    };
    const { security } = specOf({ securityContext: own }, { securityContext });
    expect(security).toMatchObject({ appArmor: "tight", unmaskedProc: true });
    expect(security).not.toHaveProperty("seccomp");
  });

  it("takes an AppArmor profile from the annotation of older manifests, unless the field names one", () => {
    const annotated = (value: string, securityContext = {}) => {
      const annotations = { "container.apparmor.security.beta.kubernetes.io/main": value };
      return appArmorOf(
        aPod({}, { annotations }),
        containerSchema.parse({ name: "main", image: "hello:1", securityContext }),
      );
    };
    expect(annotated("localhost/tight")).toBe("tight");
    expect(annotated("unconfined")).toBe("unconfined");
    expect(annotated("runtime/default")).toBeUndefined();
    expect(annotated("unconfined", { appArmorProfile: { type: "RuntimeDefault" } })).toBeUndefined();
  });

  it("gives the pod's namespaces its kernel parameters, by either way to write their names", () => {
    const sysctls = [
      { name: "net.ipv4.ip_forward", value: "1" },
      { name: "net/ipv4/conf/eth0.1/forwarding", value: "0" },
    ];
    expect(sandboxSpec(aPod({ securityContext: { sysctls } }), undefined, 0).sysctls).toEqual({
      "net.ipv4.ip_forward": "1",
      "net.ipv4.conf.eth0/1.forwarding": "0",
    });
  });

  it("has the pod's grace period when the engine stops, and its sandbox does not keep a reboot waiting", () => {
    expect(specOf({}, { terminationGracePeriodSeconds: 45 }).stopSeconds).toBe(45);
    const shared = { terminationGracePeriodSeconds: 45, shareProcessNamespace: true };
    expect([
      sandboxSpec(aPod(), undefined, 0).stopSeconds,
      sandboxSpec(aPod(shared), undefined, 0).stopSeconds,
    ]).toEqual([0, 45]);
  });

  it("may use what its pod may, unless it has a limit of its own", () => {
    const resources = { limits: { memory: "64Mi", cpu: "1" } };
    const own = { resources: { limits: { memory: "32Mi" } } };
    expect(specOf(own, { resources }).resources).toMatchObject({ memoryBytes: 32 * 1024 ** 2, cpuMilli: 1000 });
  });

  it("has the host name that replaces all others", () => {
    const spec = { hostname: "a", subdomain: "b", hostnameOverride: "www.example.com" };
    expect(sandboxSpec(aPod(spec), undefined, 0).hostname).toBe("www.example.com");
  });

  it("expands variables in command and arguments, and leaves the image's own where none are given", () => {
    expect(specOf({ command: ["run", "$(A)"], args: [] })).toMatchObject({ command: ["run", "1"], args: undefined });
  });

  it("joins the sandbox's namespaces, or the board's", () => {
    expect(specOf({})).toMatchObject({ network: { sandbox: "s" }, ipc: { sandbox: "s" }, pid: "own" });
    const shared = { hostNetwork: true, hostIPC: true, shareProcessNamespace: true };
    expect(specOf({}, shared)).toMatchObject({ network: "host", ipc: "host", pid: { sandbox: "s" } });
  });

  it("refuses root where the pod must not be root, wherever the user comes from", () => {
    const securityContext = { runAsNonRoot: true };
    expect(() => specOf({ securityContext })).toThrow(/its image runs as root/);
    expect(() => specOf({ securityContext: { ...securityContext, runAsUser: 0 } })).toThrow(/runAsUser is 0/);
    expect(specOf({ securityContext }, {}, "1000").user).toBeUndefined();
    expect(specOf({ securityContext: { runAsGroup: 5 } }, {}, "app:app").user).toBe("app:5");
  });
});
