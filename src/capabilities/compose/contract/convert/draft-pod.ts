/** A pod under construction: one service, and the services that share its network. */
import { formatPerBoardVolumes, perBoardClaimsAnnotation } from "#api/rules/volumes/per-board-claims.ts";
import { networkAnnotation } from "../annotations.ts";
import type { ContainerLifecycle } from "../lifecycle.ts";
import type { Value } from "../value.ts";
import { type Conversion, type Fields, omitIfEmpty, toKubernetesName } from "./conversion.ts";

export class DraftPod {
  readonly name: string;
  /** The name of the main service's container. Unlike the pod's name, it never has the project's prefix. */
  readonly mainName: string;
  readonly main: Value;
  readonly services: Value[];
  readonly annotations = new Map<string, string>();
  readonly volumes = new Map<string, Fields>();
  readonly claims = new Set<string>();
  /** The volumes of which each board has its own, each with the size that the file gives it. */
  readonly perBoardClaims = new Map<string, string | undefined>();
  /** Host paths that hold data, each with the mount that names it. */
  readonly dataPaths = new Map<string, Value>();
  /** The contents of the pod's ConfigMaps and Secrets. When they change, the pod must be replaced. */
  readonly contents: unknown[] = [];
  /** The settings for the lifecycle annotation, by container name. */
  readonly lifecycles = new Map<string, ContainerLifecycle>();
  /** Whether a host-network service reaches other services at localhost, so that their pods must share a board. */
  meetsAtLocalhost = false;
  /** Whether the pod names an address or a device that exists on only one board. */
  namesBoardsOwn = false;
  /** Whether the pod publishes ports, which clients expect at the board where the file is applied. */
  hasPublishedPorts = false;
  /** Whether the pod uses a claim in place of a folder of the project. */
  hasFolderClaim = false;

  constructor(main: Value, name: string) {
    this.name = name;
    this.mainName = toKubernetesName(main.key);
    this.main = main;
    this.services = [main];
  }

  get isRenamed(): boolean {
    return this.name !== this.mainName;
  }

  get isGlobal(): boolean {
    return this.main.get("deploy", "mode")?.text() === "global";
  }

  get isOnHostNetwork(): boolean {
    return this.main.get("network_mode")?.text() === "host";
  }

  get isOnFleetNetwork(): boolean {
    const label = this.main.get("labels")?.map().get(networkAnnotation);
    if (label !== undefined && label.text() !== "fleet")
      throw label.error(`${networkAnnotation} is ${label.quotedText()}: write fleet, or remove the label`);
    return label !== undefined;
  }

  /** The container of another project whose network the pod uses. */
  get networkOf(): string | undefined {
    return /^container:(.+)/.exec(this.main.get("network_mode")?.text() ?? "")?.[1];
  }

  get replicas(): number {
    const scale = this.main.get("scale");
    const replicas = this.main.get("deploy", "replicas");
    return (replicas ?? scale)?.asCount() ?? 1;
  }

  /** Returns the volume's name, which differs from `wanted` if another volume already has that name. */
  addVolume(wanted: string, source: Fields): string {
    const same = this.volumes.entries().find(([, other]) => JSON.stringify(other) === JSON.stringify(source));
    let name = same?.[0] ?? toKubernetesName(wanted);
    for (let count = 2; same === undefined && this.volumes.has(name); count += 1)
      name = `${toKubernetesName(wanted)}-${count}`;
    this.volumes.set(name, source);
    return name;
  }

  addClaim(claimName: string): string {
    this.claims.add(claimName);
    return this.addVolume(claimName, { persistentVolumeClaim: { claimName } });
  }

  addPerBoardClaim(claimName: string, size?: string): string {
    this.perBoardClaims.set(claimName, size);
    this.annotations.set(perBoardClaimsAnnotation, formatPerBoardVolumes(this.perBoardClaims));
    return this.addVolume(claimName, { persistentVolumeClaim: { claimName } });
  }

  addToLifecycle(service: Value, settings: ContainerLifecycle): void {
    const name = toKubernetesName(service.key);
    if (omitIfEmpty(settings) !== undefined) this.lifecycles.set(name, { ...this.lifecycles.get(name), ...settings });
  }

  /** Adds an entry to an annotation that holds a JSON object. */
  addToJsonAnnotation(key: string, name: string, value: unknown): void {
    this.annotations.set(key, JSON.stringify({ ...JSON.parse(this.annotations.get(key) ?? "{}"), [name]: value }));
  }

  addToAnnotation(key: string, item: string): void {
    this.annotations.set(key, [...new Set([...(this.annotations.get(key)?.split(",") ?? []), item])].join(","));
  }
}

/** The pods, in the order of the services. A service with `network_mode: service:vpn` joins the pod of `vpn`. */
export function groupServicesIntoPods(services: readonly Value[], conversion: Conversion): DraftPod[] {
  const findNetworkOwner = (service: Value, seen: readonly Value[]): Value => {
    const mode = service.get("network_mode");
    const [, kind, name] = /^(service|container):(.*)/.exec(mode?.text() ?? "") ?? [];
    if (mode === undefined || name === undefined) return service;
    const owner = services.find(
      (other) => (kind === "service" ? other.key : other.get("container_name")?.text()) === name,
    );
    if (owner === undefined && kind === "container" && name !== "") return service;
    if (owner === undefined || seen.includes(owner))
      throw mode.error(
        `network_mode names ${name}, which is not another service of this project: for a container of another project, write container:NAME`,
      );
    return findNetworkOwner(owner, [...seen, owner]);
  };
  const owners = Map.groupBy(services, (service) => findNetworkOwner(service, [service]));
  return [...owners].map(([main, members]) => {
    const pod = new DraftPod(main, conversion.nameService(main.key));
    pod.services.push(...members.filter((member) => member !== main));
    return pod;
  });
}
