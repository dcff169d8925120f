/** Remembers which keys of ConfigMaps and Secrets have just changed, so that a pod that then fails can name them. */
import { configMapResource } from "#api/kinds/config-map.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { secretResource } from "#api/kinds/secret.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import type { Change } from "#client/informer.ts";
import { dataEntries } from "../../../contract/values/resolve.ts";
import { formatValuesRef } from "../../../contract/values/stamped-copies.ts";
import { listValueReferences } from "../../../contract/values/value-uses.ts";
import { type Values, type ValuesKind, variantBaseName } from "../../../contract/values/variant.ts";
import { formatNameList } from "../../../contract/values/variant-faults.ts";

/** A pod that is created later than this after a change is not linked to it. */
const recentMs = 600_000;

export class RecentlyChangedKeys {
  /** The keys of each object's last change, by `namespace kind/name`. A variant counts as the object that it overrides. */
  readonly #keys = new Map<string, readonly string[]>();

  /** Nothing is remembered while `isNeeded` returns false. */
  constructor({ informers, clock }: ControllerContext, isNeeded: () => boolean) {
    const remember = (kind: ValuesKind, change: Change<Values>) => {
      if (change.type !== "updated" || !isNeeded()) return;
      const { old, object } = change;
      const before = dataEntries(old);
      const after = dataEntries(object);
      const names = new Set([...before.keys(), ...after.keys()]);
      const keys = Array.from(names).filter((key) => before.get(key)?.value !== after.get(key)?.value);
      if (keys.length === 0) return;
      const name = variantBaseName(object) ?? object.metadata.name;
      const id = `${object.metadata.namespace} ${formatValuesRef({ kind, name })}`;
      this.#keys.set(id, keys);
      clock.after(recentMs, () => this.#keys.get(id) === keys && this.#keys.delete(id));
    };
    informers.for(configMapResource).onChange((change) => remember("ConfigMap", change));
    informers.for(secretResource).onChange((change) => remember("Secret", change));
  }

  /** Names the changed keys that the pod reads, as in `configmap/sensor: MODE`; undefined if there are none. */
  describe(pod: Pod): string | undefined {
    const texts = listValueReferences(pod).flatMap((use) => {
      const changed = this.#keys.get(`${pod.metadata.namespace} ${formatValuesRef(use)}`) ?? [];
      const read = changed.filter((key) => use.keys?.includes(key) ?? true);
      return read.length === 0 ? [] : `${formatValuesRef(use)}: ${formatNameList(read)}`;
    });
    return [...new Set(texts)].join("; ") || undefined;
  }
}
