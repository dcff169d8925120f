import { describe, expect, it } from "vitest";
import type { RuntimeContainerSpec, RuntimeMount } from "#agent/ports/runtime.ts";
import { plainContainer } from "#test/support/agent/plain-container.ts";
import { parseInspected, toCreateOptions } from "./docker-container.ts";

const spec: RuntimeContainerSpec = { ...plainContainer, name: "c", image: "i" };
const abilities = { isProtective: true, hasIpv6: true };
const hostConfig = (changes: Partial<RuntimeContainerSpec>) =>
  toCreateOptions({ ...spec, ...changes }, abilities).HostConfig;

describe("what the engine is asked for", () => {
  it("is never a figure that it refuses", () => {
    const figures = (resources: RuntimeContainerSpec["resources"]) => {
      const { CpuPeriod, CpuQuota, Memory, MemorySwap, NanoCpus } = hostConfig({ resources }) ?? {};
      return [CpuPeriod, CpuQuota, Memory, MemorySwap, NanoCpus];
    };
    const mebibyte = 1024 * 1024;
    expect(figures({ cpuMilli: 8000, memoryBytes: 64 * mebibyte })).toEqual([
      100_000,
      800_000,
      64 * mebibyte,
      64 * mebibyte,
      undefined,
    ]);
    // 1 ms of processor time, and 6 MiB.
    expect(figures({ cpuMilli: 5, memoryBytes: mebibyte })).toEqual([100_000, 1_000, 6_291_456, 6_291_456, undefined]);
  });

  it("mounts the files of an image, or some of them", () => {
    const mount = { source: "sha256:a", target: "/assets", readOnly: true };
    const mounts = ["", "web/css"].map((subPath) => ({ ...mount, image: { subPath } }));
    const asked = { Type: "image", Source: "sha256:a", Target: "/assets", ReadOnly: true };
    expect(hostConfig({ mounts })?.Mounts).toEqual([asked, { ...asked, ImageOptions: { Subpath: "web/css" } }]);
  });

  it("names a runtime where the pod has one of its own", () => {
    expect(hostConfig({ runtime: "nvidia" })).toMatchObject({ Runtime: "nvidia" });
    expect(hostConfig({})).not.toHaveProperty("Runtime");
  });

  it("has no health checks of the image's, and the pod's own time to end", () => {
    expect(toCreateOptions({ ...spec, stopSeconds: 45, stopSignal: "SIGINT" }, abilities)).toMatchObject({
      StopSignal: "SIGINT",
      Healthcheck: { Test: ["NONE"] },
      StopTimeout: 45,
    });
  });

  it("is a log of two files at most, of the size that the board allows", () => {
    expect(hostConfig({ logFileBytesMax: 1_000_000 })?.LogConfig).toEqual({
      Type: "json-file",
      Config: { "max-file": "2", "max-size": "1000000", compress: "false" },
    });
  });

  it("protects nothing from the end of memory where the engine may not", () => {
    const resources = { oomScoreAdjust: -997 };
    const score = (isProtective: boolean) =>
      toCreateOptions({ ...spec, resources }, { ...abilities, isProtective }).HostConfig?.OomScoreAdj;
    expect([score(true), score(false)]).toEqual([-997, 0]);
  });

  it("leaves a pod's network to the board, with IPv6 on its loopback alone", () => {
    const sysctl = "net.ipv6.conf.default.disable_ipv6";
    const asked = (changes: Partial<RuntimeContainerSpec>, hasIpv6 = true) =>
      toCreateOptions({ ...spec, ...changes }, { ...abilities, hasIpv6 });
    expect(asked({})).toMatchObject({ NetworkDisabled: true, HostConfig: { Sysctls: { [sysctl]: "1" } } });
    expect(asked({ sysctls: { [sysctl]: "0" } }).HostConfig?.Sysctls).toEqual({ [sysctl]: "0" });
    expect(asked({}, false).HostConfig?.Sysctls).toEqual({});
    const member = asked({ network: { sandbox: "s" } });
    expect(member).not.toHaveProperty("NetworkDisabled");
    expect(member.HostConfig).toMatchObject({ NetworkMode: "container:s", Sysctls: {} });
  });

  it("says what becomes of mounts below a mount", () => {
    const bindOptions = (mount: Partial<RuntimeMount>) => {
      const [made] = hostConfig({ mounts: [{ source: "/s", target: "/t", readOnly: true, ...mount }] })?.Mounts ?? [];
      return made?.BindOptions;
    };
    expect(bindOptions({ readOnly: false })).toEqual({ Propagation: "" });
    expect(bindOptions({})).toEqual({ Propagation: "", ReadOnlyNonRecursive: true });
    expect(bindOptions({ readOnlyBelow: "ifPossible" })).toEqual({ Propagation: "" });
    expect(bindOptions({ readOnlyBelow: "always" })).toEqual({ Propagation: "", ReadOnlyForceRecursive: true });
    expect(bindOptions({ readOnly: false, propagation: "toContainer" })).toEqual({ Propagation: "rslave" });
    expect(bindOptions({ readOnly: false, propagation: "both" })).toEqual({ Propagation: "rshared" });
  });

  it("names security profiles, and shows all of /proc by masking nothing", () => {
    const security = { ...spec.security, noNewPrivileges: true, seccomp: "{}", appArmor: "tight", unmaskedProc: true };
    expect(hostConfig({ security })).toMatchObject({
      SecurityOpt: ["no-new-privileges", "seccomp={}", "apparmor=tight"],
      MaskedPaths: [],
      ReadonlyPaths: [],
    });
    expect(hostConfig({})).not.toHaveProperty("MaskedPaths");
  });
});

describe("a container that the engine could not start", () => {
  const seen = (error: string) => {
    const never = "0001-01-01T00:00:00Z";
    const State = { Status: "created", Running: false, OOMKilled: false, Pid: 0, ExitCode: 127, Error: error };
    const container = { Id: "c", Created: "2026-12-24T08:00:00Z", Image: "i", Config: {} };
    return parseInspected({ ...container, State: { ...State, StartedAt: never, FinishedAt: never } });
  };
  const failure = "runc create failed: unable to start container process";

  it("has ended where its program is missing, and may start later where a mount has failed", () => {
    expect(seen(`${failure}: exec: "serve": executable file not found in $PATH: unknown`).state).toBe("exited");
    const mount = 'error during container init: error mounting "/data" to rootfs at "/tmp": not a directory: unknown';
    expect(seen(`${failure}: ${mount}`).state).toBe("created");
  });
});
