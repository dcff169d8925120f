/**
 * Names the objects of Compose services in a namespace that projects share. A service gets its project as a prefix only
 * if another project has its name. It keeps that name while it has a workload, or a claim for an image's VOLUME.
 */

import { projectNameFromKey } from "#api/rules/applications/application-ref.ts";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import { hashName } from "#lib/hash-name.ts";
import { ownValue } from "#lib/own-value.ts";
import { appNameLabel } from "./annotations.ts";
import { type ServiceNames, toKubernetesName } from "./convert/conversion.ts";
import {
  type DataWorkload,
  isClaimObject,
  parseWorkloads,
  readMainService,
  readProjectLabel,
} from "./workload-data.ts";

export interface ProjectServices {
  /** The value of `projectLabel` on the project's objects. */
  readonly key: string;
  /** The main service of each pod, in all profiles, without a prefix. */
  readonly services: readonly string[];
}

interface NameHolders {
  /** The claims and workloads of the namespace. */
  readonly live: readonly PlainObject[];
  /** The names of the services of other projects that the same command or source applies first. */
  readonly reserved: readonly string[];
  /** Whether a live workload of another project may become this project's, as after a renaming. */
  mayTakeOver(workload: DataWorkload): boolean;
}

export function chooseServiceNames({ key, services }: ProjectServices, holders: NameHolders): ServiceNames {
  const { live, reserved, mayTakeOver } = holders;
  const workloads = parseWorkloads(live).filter(({ project }) => project !== undefined);
  const own = workloads.filter(({ project }) => project === key);
  const movable = workloads.filter((each) => !reserved.includes(each.service) && mayTakeOver(each));
  // The claims of an image's VOLUMEs belong to a service by its name, also after `bramble compose down`.
  const claims = live.filter((object) => isClaimObject(object) && readProjectLabel(object) !== undefined);
  const readApp = ({ metadata }: PlainObject) => metadata.labels?.[appNameLabel];
  const withOwnData = new Set(claims.filter((claim) => readProjectLabel(claim) === key).map(readApp));
  const others = [...claims, ...workloads.map(({ object }) => object)].filter((each) => readProjectLabel(each) !== key);
  const taken = new Set([...reserved, ...others.map(readApp)]);

  function chooseName(service: string): string {
    const listNames = (some: readonly DataWorkload[]) =>
      new Set(some.filter((each) => readMainService(each) === service).map((each) => each.service));
    const [running] = listNames(own);
    if (running !== undefined) return running;
    const [inherited, ambiguous] = listNames(movable);
    if (inherited !== undefined && ambiguous === undefined) return inherited;
    const prefixed = toKubernetesName(`${projectNameFromKey(key)}-${service}`);
    const hashed = toKubernetesName(`${prefixed}-${hashName(key)}`);
    const free = [service, prefixed, hashed].filter(
      (name) => !taken.has(name) && (name === service || !services.includes(name)),
    );
    return free.find((name) => withOwnData.has(name)) ?? free[0] ?? hashed;
  }

  const chosen = services.map((service) => [service, chooseName(service)] as const);
  return Object.fromEntries(chosen.filter(([service, name]) => name !== service));
}

/** Lists the names that the services' objects have. */
export function listChosenNames({ services }: ProjectServices, names: ServiceNames): readonly string[] {
  return services.map((service) => ownValue(names, service) ?? service);
}
