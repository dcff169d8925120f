/** Records an event on each variant that does not take effect. Writes nothing else. */
import { nodeResource } from "#api/kinds/node.ts";
import { podResource } from "#api/kinds/pod.ts";
import { referencesOf } from "#api/pod-references.ts";
import { type Controller, done, type Outcome } from "#client/controller.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { defineController, oldAndNewObjects, type Wake, watch } from "#client/define-controller.ts";
import { EventRecorder } from "#client/event-recorder.ts";
import { LastingEvents } from "#controllers/lasting-events.ts";
import { sameJson } from "#lib/same-json.ts";
import {
  selectsBoard,
  toBoard,
  type Values,
  type ValuesKind,
  variantBaseName,
} from "../../../contract/values/variant.ts";
import { findVariantFaults, variantReasons } from "../../../contract/values/variant-faults.ts";
import { FleetValues } from "../fleet-values.ts";

/** Delay before checking, because the objects of one `apply` arrive in any order. */
const settleMs = 2_000;
const kinds = ["ConfigMap", "Secret"] as const;

const variantKey = ({ kind, metadata }: Values) => `${kind}/${metadata.namespace}/${metadata.name}`;

export function variantController(context: ControllerContext): Controller {
  const { informers } = context;
  const values = new FleetValues(informers);
  const events = new LastingEvents(new EventRecorder(context, "variant-controller"));
  const hasVariants = () => kinds.some((kind) => values.variants(kind).length > 0);

  async function reconcile(key: string): Promise<Outcome> {
    const [kindName, namespace = "", name = ""] = key.split("/");
    const kind = kindName === "Secret" ? kindName : "ConfigMap";
    const variant = values.findStored(kind, namespace, name);
    const baseName = variant && variantBaseName(variant);
    if (variant === undefined || baseName === undefined) return done;
    const base = values.findStored(kind, namespace, baseName);
    const faults = findVariantFaults(variant, base, values.boardsOf(variant), (found, board) =>
      values.resolve(board.name, kind, found),
    );
    for (const reason of variantReasons)
      events.report(variant, { type: "Warning", reason }, faults.find((fault) => fault.reason === reason)?.message);
    return done;
  }

  /** Returns the variants to check again when the object changes: itself, its own, and those that may conflict with it. */
  function affectedVariants(kind: ValuesKind, object: Values): readonly Values[] {
    const { namespace = "", name } = object.metadata;
    const own = values.variants(kind, { namespace, name });
    const base = variantBaseName(object);
    if (base === undefined) return own;
    return [
      object,
      ...own,
      ...values.boardsOf(object).flatMap((board) => values.variantsOn(board.name, kind, namespace, base)),
    ];
  }

  // Record an event if a pod names a variant meant for other boards: its board can only report the object as missing.
  informers.for(podResource).onChange(({ type, object: pod }) => {
    const { nodeName } = pod.spec;
    if (type === "deleted" || nodeName === undefined || !hasVariants()) return;
    const [named] = referencesOf(pod).flatMap(({ kind, name }) => {
      const object =
        kind === "PersistentVolumeClaim" ? undefined : values.findStored(kind, pod.metadata.namespace ?? "", name);
      return object !== undefined && values.isWithheld(nodeName, object) ? [object] : [];
    });
    const message =
      named &&
      `${nodeName} does not get ${named.kind} ${named.metadata.name}, which is a variant for other boards: name ${variantBaseName(named)} in the pod`;
    events.report(pod, { type: "Warning", reason: "VariantWithheld" }, message);
  });

  return defineController(context, {
    name: "variant",
    watches: [
      (wake: Wake) =>
        values.onChange((kind, object) => {
          for (const variant of affectedVariants(kind, object)) wake(variantKey(variant), settleMs);
        }),
      watch(
        informers.for(nodeResource),
        (change) => {
          if (change.type === "updated" && sameJson(change.old.metadata.labels, change.object.metadata.labels))
            return [];
          const boards = oldAndNewObjects(change).map(toBoard);
          const all = kinds.flatMap((kind) => values.variants(kind));
          return all.filter((variant) => boards.some((board) => selectsBoard(variant, board))).map(variantKey);
        },
        settleMs,
      ),
    ],
    reconcile,
  });
}
