/** A change of one object that a planner asks for, and that a command or a form then sends. Pure. */
import type { PlainObject } from "../rules/manifests/manifest-object.ts";

export interface ChangeTarget {
  readonly apiVersion: string;
  readonly kind: string;
  readonly namespace?: string | undefined;
  readonly name: string;
}

export type ObjectChange =
  /** Refused if the object exists. The preview leaves out the warnings that an earlier change of the plan will end. */
  | { readonly type: "create"; readonly object: object; readonly isExpectedWarning?: (warning: string) => boolean }
  | {
      readonly type: "update";
      readonly target: ChangeTarget;
      /** Returns the whole object as it should be. It may throw `UsageError`. */
      change(current: PlainObject): object;
      /** Whether the changed fields keep their managers, so that no later apply by any tool has a conflict. */
      readonly keepsManagers?: boolean;
    }
  | { readonly type: "delete"; readonly target: ChangeTarget };

export function planWorkloadChange(workload: PlainObject, change: (current: PlainObject) => object): ObjectChange {
  const { apiVersion, kind, metadata } = workload;
  return {
    type: "update",
    target: { apiVersion, kind, namespace: metadata.namespace, name: metadata.name ?? "" },
    change,
  };
}
