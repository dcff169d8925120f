/** A bridge as a board gets it in its slice, and the board's report of the bridges whose data it has. */
import { z } from "zod";
import { type AnnotatedObject, defineBoardReport } from "#api/meta/json-annotation.ts";
import { beginWithAnnotation } from "#capabilities/volumes/contract/volume-names.ts";
import { mqttBridgeSpecSchema } from "./mqtt-bridge-spec.ts";

/** The port at which pods reach a bridge. */
export const bridgePort = 1883;

/** The id names the bridge's directory on each board, so it must be a plain file name. */
const bridgeIdSchema = z.string().regex(/^[a-z0-9-]{1,63}\.[a-z0-9-]{1,63}\.[\w-]{1,8}$/);

/**
 * Returns the id of a bridge's data. A bridge that is created again in the same namespace has the same id, and so
 * continues with the backlog. A later namespace of the same name does not get it.
 */
export function formatBridgeId(namespace: string, name: string, namespaceUid: string): string {
  return `${namespace}.${name}.${namespaceUid.slice(-8)}`;
}

export function parseBridgeId(id: string): { readonly namespace: string; readonly name: string } {
  const [namespace = "", name = ""] = id.split(".");
  return { namespace, name };
}

export function isBridgeId(text: string): boolean {
  return bridgeIdSchema.safeParse(text).success;
}

/** Whether an entry of the trash is a bridge's directory. A volume that was made by hand can have such a name too. */
export function isTrashedBacklog({ name, reason }: { readonly name: string; readonly reason: string }): boolean {
  // On a full disk, a directory goes to the trash without the note that has its reason.
  return isBridgeId(name) && (reason === "bridgeDeleted" || reason === "unknown");
}

const reachSchema = z.object({
  /** The reason why the bridge must not connect, with its remedy. */
  refusal: z.string().optional(),
  /** The Service that the URL names, as `<namespace>/<name>`. */
  service: z.string().optional(),
  /** The only addresses that the namespace's NetworkPolicies allow at the URL's port; absent if they allow all. */
  blocks: z.array(z.object({ cidr: z.string(), except: z.array(z.string()).readonly() })).optional(),
});
/** Where a bridge may connect. */
export type BridgeReach = z.infer<typeof reachSchema>;

/** Read the orders with `view.list(bridgeOrderSchema, bridgeOrderKind)`. */
export const bridgeOrderKind = "MqttBridge";

export const bridgeOrderSchema = z.object({
  metadata: z.object({ name: z.string(), namespace: z.string(), uid: z.string() }),
  id: bridgeIdSchema,
  spec: mqttBridgeSpecSchema,
  /** The address of the bridge's Service; absent while the bridge has no Service of its own. */
  clusterIP: z.string().optional(),
  reach: reachSchema,
});
export type BridgeOrder = z.infer<typeof bridgeOrderSchema>;

/** An object of this kind in a slice has the id of a deleted bridge as its name. A missing order alone deletes nothing. */
export const deletedBridgeKind = "DeletedMqttBridge";

/** Gives a backlog in a board's trash to a bridge. It stands on the Node, so a user of one namespace cannot write it. */
export interface BacklogOrder {
  readonly trashId: string;
  readonly bridgeId: string;
}

export function formatBacklogOrder({ trashId, bridgeId }: BacklogOrder): string {
  return `${trashId}=${bridgeId}`;
}

export function readBacklogOrder(node: AnnotatedObject | undefined): BacklogOrder | undefined {
  const [trashId = "", bridgeId = ""] = node?.metadata.annotations?.[beginWithAnnotation]?.split("=") ?? [];
  return isBridgeId(bridgeId) ? { trashId, bridgeId } : undefined;
}

/** On a Node, from its board: the MqttBridges that have data there. An idle one has neither pods nor a backlog. */
export const bridgesReport = defineBoardReport(
  "bramble.io/bridges",
  z.array(
    z.object({
      id: bridgeIdSchema,
      isIdle: z.boolean().optional(),
      /** The answer to the board's drain with this ID, given after its last eviction. */
      drain: z.object({ id: z.string(), hasBacklog: z.boolean() }).optional(),
    }),
  ),
);
