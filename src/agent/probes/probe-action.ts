/** Runs a single probe: a command in the container, an HTTP request, a TCP connection or a gRPC health check. */
import { request as requestHttp } from "node:http";
import { request as requestHttps } from "node:https";
import { connect } from "node:net";
import type { Container } from "#api/kinds/container.ts";
import type { LifecycleHandler, Probe } from "#api/kinds/probe.ts";
import { hasErrorCode, messageOf, unreadablePartCode } from "#lib/errors.ts";
import { type Runtime, RuntimeUnavailableError } from "../ports/runtime.ts";
import type { ProbeOutcome } from "./probe-loop.ts";

export type ProbeAction = Pick<LifecycleHandler, "exec" | "httpGet" | "tcpSocket"> & Pick<Partial<Probe>, "grpc">;

export interface ProbeTarget {
  readonly container: Container;
  readonly containerId: string;
  /** The pod's address; undefined while it has none. */
  readonly address: string | undefined;
}

/** A timeout that fires this late shows that the agent was blocked, and may not have read the container's answer. */
const blockedMsMin = 250;

/**
 * Runs one probe, and never rejects. A probe that cannot run counts as failed, unless the engine is down. A request that
 * has timed out while the agent was blocked is repeated once.
 */
export async function runProbeAction(
  action: ProbeAction,
  target: ProbeTarget,
  runtime: Runtime,
  timeoutMs: number,
): Promise<ProbeOutcome> {
  const startMs = performance.now();
  const outcome = await probeOnce(action, target, runtime, timeoutMs);
  const wasBlocked = action.exec === undefined && performance.now() - startMs >= timeoutMs + blockedMsMin;
  return !outcome.ok && wasBlocked ? probeOnce(action, target, runtime, timeoutMs) : outcome;
}

async function probeOnce(
  action: ProbeAction,
  target: ProbeTarget,
  runtime: Runtime,
  timeoutMs: number,
): Promise<ProbeOutcome> {
  try {
    if (action.exec !== undefined) {
      const { exitCode, output } = await runtime.exec(target.containerId, action.exec.command ?? [], timeoutMs);
      return { ok: exitCode === 0, message: output.trim() || `command ended with ${exitCode}` };
    }
    const { httpGet, tcpSocket, grpc } = action;
    if (httpGet !== undefined) {
      const status = await fetchHttpStatus(httpGet, target, AbortSignal.timeout(timeoutMs));
      return { ok: status >= 200 && status < 400, message: `HTTP status ${status}` };
    }
    const { host, port } = resolveHostAndPort({ host: tcpSocket?.host, port: tcpSocket?.port ?? grpc?.port }, target);
    if (tcpSocket !== undefined) return await probeTcp(host, port, timeoutMs);
    if (grpc !== undefined) {
      // Imported lazily, because it loads HTTP/2, which nothing else needs.
      const { askGrpcHealth } = await import("./grpc-health.ts");
      return await askGrpcHealth(host, port, grpc.service, timeoutMs);
    }
    return { ok: true, message: "" };
  } catch (thrown) {
    const isUnasked = thrown instanceof RuntimeUnavailableError || hasErrorCode(thrown, unreadablePartCode);
    return { ok: false, message: messageOf(thrown), isUnasked };
  }
}

/** Returns the host and port to probe. Throws if the pod has no address or no such port. */
function resolveHostAndPort(
  asked: { readonly host: string | undefined; readonly port: number | string | undefined },
  { address, container }: ProbeTarget,
): { readonly host: string; readonly port: number } {
  const host = asked.host ?? address;
  const port = portNumber(asked.port, container);
  if (host === undefined) throw new Error("the pod has no address");
  if (port === undefined) throw new Error("the probe names a port that the container does not have");
  return { host, port };
}

function portNumber(port: number | string | undefined, container: Container): number | undefined {
  if (typeof port === "number") return port;
  if (port !== undefined && /^\d{1,5}$/.test(port)) return Number(port);
  return container.ports?.find(({ name }) => name === port)?.containerPort;
}

/** Sends an HTTP GET request and returns the status code. Rejects if there is no response. */
export function fetchHttpStatus(
  { scheme, path, httpHeaders = [], ...asked }: NonNullable<ProbeAction["httpGet"]>,
  target: ProbeTarget,
  signal: AbortSignal,
): Promise<number> {
  const headers = Object.fromEntries(httpHeaders.map(({ name, value }) => [name, value]));
  const options = {
    ...resolveHostAndPort({ host: asked.host, port: asked.port }, target),
    path: requestPath(path),
    agent: false,
    headers: { "User-Agent": "kube-probe/bramble", ...headers },
    signal,
    // Kubernetes does not check the certificate of a probed container either.
    rejectUnauthorized: false,
    // Accepts responses with bare line feeds, as shell scripts send them, because other probers do, too.
    insecureHTTPParser: true,
  } as const;
  return new Promise((resolve, reject) => {
    const question = (scheme === "HTTPS" ? requestHttps : requestHttp)(options, (answer) => {
      answer.resume();
      question.destroy();
      resolve(answer.statusCode ?? 0);
    });
    question.once("error", reject);
    question.end();
  });
}

/** `healthz` becomes `/healthz`, and spaces are escaped, as in Kubernetes. */
export function requestPath(path: string): string {
  const { pathname, search } = new URL(`http://pod${path.startsWith("/") ? "" : "/"}${path}`);
  return pathname + search;
}

function probeTcp(host: string, port: number, timeoutMs: number): Promise<ProbeOutcome> {
  return new Promise((resolve, reject) => {
    const socket = connect({ host, port, signal: AbortSignal.timeout(timeoutMs) }, () => {
      socket.destroy();
      resolve({ ok: true, message: "" });
    });
    socket.once("error", reject);
  });
}
