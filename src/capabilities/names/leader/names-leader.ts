import type { ControllerExtension, LeaderContext } from "#controllers/controller-extension.ts";
import { clusterDnsController } from "./reconcile.ts";
export function namesLeader(context: LeaderContext): ControllerExtension {
  return { controllers: [clusterDnsController(context, context.serviceRange.dnsAddress)] };
}
