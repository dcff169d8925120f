/**
 * Keeps one HAProxy running for the Ingresses of this board, and none where there are none. A configuration that HAProxy
 * refuses never replaces a working one, and an Ingress that it refuses is left out.
 */

import { rm } from "node:fs/promises";
import { join } from "node:path";
import { doublingMs } from "#lib/backoff.ts";
import { pulseMs } from "#lib/clock.ts";
import { messageOf } from "#lib/errors.ts";
import type { Fault } from "#lib/parts/fault.ts";
import { type Outcome, type PartContext, PartLoop } from "#lib/parts/part-loop.ts";
import { lacksAes } from "#platform/host/cipher-order.ts";
import { childrenOf, FreezeDetector } from "#platform/host/frozen-process.ts";
import { endProcess, isRunning } from "#platform/host/lasting-process.ts";
import { isInstalled } from "#platform/host/run-command.ts";
import { ServerRenewal } from "#platform/host/server-renewal.ts";
import type { WantedProxy } from "../board/ingress-view.ts";
import { type SecretData, servesIpv6 } from "../board/proxy-plan.ts";
import { assignSlots, type ServerSlots, slotCommands } from "../board/server-slots.ts";
import { readCertificate } from "./certificates.ts";
import { isPortFree } from "./free-ports.ts";
import { installProxy } from "./install-proxy.ts";
import type { ProxyContent } from "./proxy-files.ts";
import {
  createProxyError,
  endFrozenProxy,
  findConfigurationError,
  proxyPaths,
  proxyVersion,
  reloadProxy,
  startProxy,
  waitForExit,
} from "./proxy-process.ts";
import { type ProxyRecord, readProxyRecord, writeProxyRecord } from "./proxy-record.ts";
import { changeServers, queryWorkerPid } from "./proxy-socket.ts";
import { bisectRefusedIngresses } from "./refused-ingresses.ts";

/** Batching delay: several Ingresses often change together, and every reload starts a process. */
const gatherMs = 200;
const problemCheckMs = 10_000;
/** While the proxy answers, only every nth probe queries it; the others only check that the process exists. */
const probesPerQuery = 6;
const probeAnswerMs = 2_000;
/** The backoff for installing HAProxy. It is long, because each attempt may download all package lists. */
const installAgain = { delayMsMin: 4_000, delayMsMax: 600_000 };

/** A board without Ingresses does not load the code that writes a configuration. */
const loadProxyFiles = () => import("./proxy-files.ts");

const proxyFailed: Fault = {
  reason: "ProxyFailed",
  message: "the board's proxy does not serve the Ingresses as they are configured",
  remedy: "see bramble describe ingress",
  condition: "Degraded",
};

export interface ProxyState {
  /** The ports on which the board serves Ingresses. */
  readonly ports: readonly number[];
  /** Why the board does not serve all Ingresses, or not all ports. */
  readonly problem: ProxyProblem | undefined;
  /** HAProxy's error message and version for each Ingress that it refused, keyed by `<namespace>/<name>`. */
  readonly refusedIngresses: ReadonlyMap<string, string>;
  /** HAProxy's error message for each certificate that it refused, keyed by the Secret's `<namespace>/<name>`. */
  readonly refusedCertificates: ReadonlyMap<string, string>;
}

type ContentWithout = (leftOut: Iterable<string>) => ProxyContent;

export interface ProxyProblem {
  readonly reason: string;
  readonly message: string;
}

export interface IngressProxyOptions extends PartContext {
  /** An in-memory directory, because it holds private keys: `/run/bramble/ingress`. */
  readonly directory: string;
  /** The address to listen on; all of the board's by default. */
  readonly address?: string;
  readonly ipv6Address?: string;
  /** The address by which the fleet knows the board. */
  readonly boardAddress?: string;
  /** The address and port of the DNS server that resolves ExternalName Services. */
  readonly nameServer: string;
  /** The fleet's ranges for pods and Services. */
  readonly fleetRanges: readonly string[];
  /** The HTTP port, or undefined if the board does not serve HTTP. */
  readonly httpPort: number | undefined;
  readonly httpsPort: number | undefined;
  readonly onState: (state: ProxyState) => void;
}

export class IngressProxy {
  readonly #options: IngressProxyOptions;
  #record: ProxyRecord | undefined;
  #wanted: { readonly proxy: WantedProxy | undefined } | undefined;
  /** The desired state that the running proxy fully implements. */
  #served: WantedProxy | undefined;
  /** The refused Ingresses, cached while `digest` (of the content with all Ingresses) stays the same. */
  #refused: { readonly digest: string; readonly ingresses: ReadonlyMap<string, string> } | undefined;
  #refusedCertificates: ReadonlyMap<string, string> = new Map();
  readonly #loop: PartLoop;
  readonly #silence = new FreezeDetector();
  readonly #renewal: ServerRenewal;
  #probes = 0;
  #installFailure: { readonly error: unknown; readonly count: number; readonly againMs: number } | undefined;
  #cancelGather: (() => void) | undefined;

  private constructor(options: IngressProxyOptions, record: ProxyRecord | undefined) {
    this.#options = options;
    this.#record = record;
    this.#renewal = new ServerRenewal("haproxy", options);
    this.#loop = new PartLoop(
      {
        name: "ingress",
        failure: proxyFailed,
        retryMsMax: 30_000,
        // The timeout is long, because the first Ingress triggers the installation of HAProxy.
        reconcileMsMax: 3_600_000,
        reconcile: (damage) => this.#reconcile(damage),
        probe: { everyMs: pulseMs, isNeeded: () => this.#record !== undefined, run: () => this.#probe() },
      },
      options,
    );
  }

  /** Adopts the HAProxy that an earlier bramble process started, if it still runs. */
  static async open(options: IngressProxyOptions): Promise<IngressProxy> {
    const record = await readProxyRecord(options.directory);
    return new IngressProxy(options, record !== undefined && isRunning(record) ? record : undefined);
  }

  get record(): ProxyRecord | undefined {
    return this.#record;
  }

  /** The ports on which the proxy listens. */
  get ports(): readonly number[] {
    return this.#record?.ports ?? [];
  }

  /** Sets the desired state; undefined for no Ingress. An earlier process's proxy runs until the first call. */
  setWanted(proxy: WantedProxy | undefined): void {
    if (proxy === undefined && this.#wanted !== undefined && this.#wanted.proxy === undefined) return;
    this.#wanted = { proxy };
    this.#cancelGather ??= this.#options.clock.after(gatherMs, () => {
      this.#cancelGather = undefined;
      this.#loop.wake();
    });
  }

  /** Stops supervising HAProxy, but leaves it running. */
  stop(): Promise<void> {
    this.#cancelGather?.();
    return this.#loop.stop();
  }

  async #probe(): Promise<string | undefined> {
    const { directory, clock } = this.#options;
    const proxy = this.#record;
    if (proxy === undefined) return undefined;
    if (!isRunning(proxy)) return "haproxy had ended";
    this.#probes += 1;
    if (this.#probes % probesPerQuery !== 0 && !this.#silence.isSuspect) return undefined;
    const askedMs = clock.monotonicMs();
    const worker = await queryWorkerPid(join(directory, proxyPaths.socket), probeAnswerMs);
    if (worker !== undefined) {
      this.#silence.end();
      if (this.#renewal.check(Number(worker))) this.#loop.wake();
    } else if (this.#silence.recordTimeout([proxy.pid, ...childrenOf(proxy.pid)], askedMs, clock.monotonicMs()))
      return "haproxy was frozen";
    return undefined;
  }

  async #reconcile(damage: string | undefined): Promise<Outcome> {
    const wanted = this.#wanted?.proxy;
    if (damage !== undefined && this.#record !== undefined) await endFrozenProxy(this.#record, this.#options.clock);
    if (damage !== undefined) this.#silence.end();
    if (this.#record !== undefined && !isRunning(this.#record)) this.#record = undefined;
    if (this.#record !== undefined && wanted !== undefined && wanted === this.#served)
      return { faults: await this.#renewProxy() };
    this.#served = undefined;
    const taken = await (wanted === undefined ? this.#removeProxy() : this.#serveIngresses(wanted)).catch(
      (error: unknown) => {
        this.#reportState({ reason: proxyFailed.reason, message: messageOf(error) });
        throw error;
      },
    );
    this.#reportState(taken && { reason: taken.reason, message: `${taken.message}: ${taken.remedy}` });
    const faults = await this.#renewProxy();
    if (taken !== undefined) return { faults: [taken, ...faults], againMs: problemCheckMs };
    this.#served = wanted;
    return { faults };
  }

  /** A reload executes the installed program, and the old worker finishes its connections. */
  async #renewProxy(): Promise<readonly Fault[]> {
    const { directory, clock } = this.#options;
    const running = this.#record;
    if (running === undefined) return [];
    return this.#renewal.renewIfDue(async () => {
      const refusal = await findConfigurationError(join(directory, proxyPaths.config));
      if (refusal !== undefined) throw new Error(`the new one refuses the configuration (${refusal})`);
      await reloadProxy(running, directory, clock);
    });
  }

  async #installHaproxy(): Promise<void> {
    const { clock, log } = this.#options;
    const { error: before, count = 0, againMs = 0 } = this.#installFailure ?? {};
    if (clock.monotonicMs() < againMs) throw before;
    log.info("installing haproxy, which the first Ingress needs");
    await installProxy().catch((error: unknown) => {
      this.#installFailure = {
        error,
        count: count + 1,
        againMs: clock.monotonicMs() + doublingMs(installAgain, count),
      };
      throw error;
    });
  }

  #reportState(problem: ProxyProblem | undefined): void {
    this.#options.onState({
      ports: this.ports,
      problem,
      refusedIngresses: this.#refused?.ingresses ?? new Map(),
      refusedCertificates: this.#refusedCertificates,
    });
  }

  async #removeProxy(): Promise<undefined> {
    this.#refused = undefined;
    this.#refusedCertificates = new Map();
    const { directory, clock } = this.#options;
    await removeIngressProxy(directory);
    if (this.#record !== undefined) await waitForExit(this.#record, clock);
    this.#record = undefined;
  }

  async #serveIngresses({ ingresses, planWithout, certificates, forwarded }: WantedProxy): Promise<Fault | undefined> {
    const { directory, address, nameServer, fleetRanges, httpPort, httpsPort } = this.#options;
    if (!isInstalled("haproxy")) await this.#installHaproxy();
    const taken = await this.#findPortsInUse(forwarded);
    const portIfFree = (port: number | undefined) => (port === undefined || taken.has(port) ? undefined : port);
    const ports = [portIfFree(httpPort), portIfFree(httpsPort)].flatMap((port) => port ?? []);
    const ipv6 = servesIpv6(planWithout(new Set())) ? await this.#chooseIpv6Address(ports) : {};
    const settings = {
      ipv6Address: ipv6.address,
      boardAddress: this.#options.boardAddress,
      socket: join(directory, proxyPaths.socket),
      ...(address !== undefined && { address }),
      nameServer,
      fleetRanges,
      httpPort: portIfFree(httpPort),
      httpsPort: portIfFree(httpsPort),
      lacksAes: lacksAes(),
    };
    const usable = usableCertificates(certificates);
    const contentWithout: ContentWithout = (leftOut) => {
      const plan = planWithout(new Set(leftOut));
      return { plan, slots: assignSlots(slotsFromRecord(this.#record), plan.pools), certificates: usable, settings };
    };
    if (ports.length > 0) await this.#applyAcceptedIngresses(ingresses, contentWithout, ports);
    else await this.#removeProxy();
    if (taken.size > 0) return portsInUseFault(taken);
    return ipv6.taken === undefined ? undefined : portsInUseFault(new Map([[ipv6.taken, "for IPv6, another program"]]));
  }

  /** Returns the IPv6 address to listen on, or else the port that is in use. Returns neither without IPv6. */
  async #chooseIpv6Address(ports: readonly number[]): Promise<{ readonly address?: string; readonly taken?: number }> {
    const { ipv6Address: address = "::" } = this.#options;
    if (!(await isPortFree(0, address))) return {};
    for (const port of ports) {
      const isOwn = this.#record?.hasIpv6 === true && this.ports.includes(port);
      if (!isOwn && !(await isPortFree(port, address))) return { taken: port };
    }
    return { address };
  }

  /** Applies all Ingresses, or those that HAProxy accepts. */
  async #applyAcceptedIngresses(
    names: readonly string[],
    contentWithout: ContentWithout,
    ports: readonly number[],
  ): Promise<void> {
    const { contentDigest } = await loadProxyFiles();
    const whole = contentWithout([]);
    if (this.#refused !== undefined && this.#refused.digest !== contentDigest(whole)) this.#refused = undefined;
    if (this.#refused === undefined) {
      if ((await this.#applyContent(whole, ports)) === undefined) return;
      this.#refused = {
        digest: contentDigest(whole),
        ingresses: await this.#findRefusedIngresses(names, contentWithout),
      };
    }
    const fault = await this.#applyContent(contentWithout(this.#refused.ingresses.keys()), ports);
    if (fault === undefined) return;
    this.#refused = undefined;
    throw await createProxyError(`refuses the configuration (${fault})`);
  }

  /** Finds the Ingresses that HAProxy refuses. Rejects if it refuses even a configuration without any. */
  async #findRefusedIngresses(
    names: readonly string[],
    contentWithout: ContentWithout,
  ): Promise<ReadonlyMap<string, string>> {
    const { writeAndCheckFiles } = await loadProxyFiles();
    const faultWithout = async (leftOut: Iterable<string>) =>
      (await writeAndCheckFiles(this.#options.directory, this.#spareDirectory, contentWithout(leftOut))).fault;
    const fault = await faultWithout(names);
    if (fault !== undefined) throw await createProxyError(`refuses the configuration (${fault})`);
    const version = await proxyVersion();
    const refused = await bisectRefusedIngresses(names, faultWithout);
    return new Map(Array.from(refused, ([name, reason]) => [name, `${version}: ${reason}`]));
  }

  /** The configuration directory (`a` or `b`) that the running proxy does not use. */
  get #spareDirectory(): string {
    return this.#record?.files === "a" ? "b" : "a";
  }

  /** Applies the content. If HAProxy refuses it, changes nothing and returns HAProxy's reason. */
  async #applyContent(content: ProxyContent, ports: readonly number[]): Promise<string | undefined> {
    const { contentDigest, writeAndCheckFiles } = await loadProxyFiles();
    const digest = contentDigest(content);
    if (this.#record?.digest === digest && (await this.#changeServers(this.#record, content))) return undefined;
    const files = this.#spareDirectory;
    const { fault, refusedCertificates } = await writeAndCheckFiles(this.#options.directory, files, content);
    if (fault !== undefined) return fault;
    const hasIpv6 = content.settings.ipv6Address !== undefined && servesIpv6(content.plan);
    await this.#startOrReload({ ports: [...ports], hasIpv6, digest, files, slots: slotsToRecord(content.slots) });
    this.#refusedCertificates = refusedCertificates;
    return undefined;
  }

  /** Updates the servers of the running proxy without a reload. Returns whether that succeeded. */
  async #changeServers(running: ProxyRecord, content: ProxyContent): Promise<boolean> {
    const { directory, log } = this.#options;
    const commands = slotCommands(slotsFromRecord(running), content.slots);
    if (commands.length === 0) return true;
    const slots = slotsToRecord(content.slots);
    const { writeServers } = await loadProxyFiles();
    await writeServers(directory, running.files, content);
    // Clear the digest first, so that the next attempt reloads if only some commands arrive.
    await this.#saveRecord({ ...running, digest: "", slots });
    try {
      await changeServers(content.settings.socket, commands, content.slots);
    } catch (error) {
      log.warn("haproxy did not accept a change of endpoints, reloading it", { cause: messageOf(error) });
      return false;
    }
    await this.#saveRecord({ ...running, slots });
    return true;
  }

  async #startOrReload(next: Omit<ProxyRecord, "pid" | "startedAt">): Promise<void> {
    const { directory, clock, log } = this.#options;
    const { activateFiles } = await loadProxyFiles();
    const running = this.#record;
    await activateFiles(directory, next.files);
    try {
      if (running === undefined) {
        const started = await startProxy(directory, clock);
        await this.#saveRecord({ ...started, ...next });
        log.info("this board serves Ingresses", { ports: next.ports });
      } else {
        await reloadProxy(running, directory, clock);
        await this.#saveRecord({ ...running, ...next });
      }
    } catch (error) {
      if (running !== undefined) await activateFiles(directory, running.files);
      throw error;
    }
  }

  /** The ports that something other than the proxy holds, with their holders. */
  async #findPortsInUse(forwarded: ReadonlyMap<number, string>): Promise<ReadonlyMap<number, string>> {
    const { address, httpPort, httpsPort } = this.#options;
    const taken = new Map<number, string>();
    for (const port of [httpPort, httpsPort]) {
      if (port === undefined) continue;
      const holder = forwarded.get(port);
      if (holder !== undefined) taken.set(port, holder);
      else if (!this.ports.includes(port) && !(await isPortFree(port, address))) taken.set(port, "another program");
    }
    return taken;
  }

  async #saveRecord(record: ProxyRecord): Promise<void> {
    this.#record = record;
    await writeProxyRecord(this.#options.directory, record);
  }
}

/** Ends the proxy of a board that serves no Ingress any more, and removes its files. */
export async function removeIngressProxy(directory: string): Promise<void> {
  const record = await readProxyRecord(directory);
  if (record !== undefined) endProcess(record);
  await rm(directory, { recursive: true, force: true });
}

function usableCertificates(certificates: ReadonlyMap<string, SecretData>): ReadonlyMap<string, string> {
  return new Map(
    Array.from(certificates).flatMap(([secret, held]): readonly [string, string][] => {
      const read = readCertificate(held);
      return read.kind === "usable" ? [[secret, read.pem]] : [];
    }),
  );
}

function portsInUseFault(taken: ReadonlyMap<number, string>): Fault {
  const uses = Array.from(taken, ([port, holder]) => `${holder} uses port ${port}`).join(", and ");
  return {
    reason: "PortTaken",
    message: `${uses} of this board`,
    remedy:
      "free it, or choose other ports for Ingresses in /etc/bramble/config.yaml (ingressHttpPort, ingressHttpsPort)",
    condition: "Degraded",
  };
}

function slotsFromRecord(record: ProxyRecord | undefined): ServerSlots {
  return new Map(
    Object.entries(record?.slots ?? {}).map(([pool, servers]) => [pool, servers.map((server) => server ?? undefined)]),
  );
}

function slotsToRecord(slots: ServerSlots): ProxyRecord["slots"] {
  return Object.fromEntries(Array.from(slots, ([pool, servers]) => [pool, servers.map((server) => server ?? null)]));
}
