/** Creates the Service `kube-dns`, and records an event if another Service has its address. */
import { serviceResource } from "#api/kinds/service.ts";
import { clusterDnsName, clusterDnsNamespace } from "#api/services/cluster-dns.ts";
import { type Controller, done, type Outcome } from "#client/controller.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { defineController, watch } from "#client/define-controller.ts";
import { EventRecorder } from "#client/event-recorder.ts";
import { planClusterDns } from "./plan.ts";

const key = `${clusterDnsNamespace}/${clusterDnsName}`;
const addressTakenMessage = (address: string) =>
  `Pods cannot resolve Service names, because this Service has the name server's address ${address}: ` +
  "delete this Service and create it again without spec.clusterIP";

export function clusterDnsController(context: ControllerContext, address: string): Controller {
  const { client, informers } = context;
  const services = informers.for(serviceResource);
  const recorder = new EventRecorder(context, "cluster-dns");

  async function reconcile(_key: string, signal: AbortSignal): Promise<Outcome> {
    const plan = planClusterDns(services.cache.values(), address);
    if (plan.kind === "complain")
      recorder.record(plan.holder, {
        type: "Warning",
        reason: "NameServerAddressTaken",
        message: addressTakenMessage(address),
      });
    if (plan.kind === "create") await client.create(serviceResource, plan.service, signal);
    return done;
  }

  return defineController(context, {
    name: "cluster-dns",
    watches: [
      (wake) => wake(key),
      // A deleted Service may be `kube-dns` or have had its address; a changed one may have given the address up.
      watch(services, (change) => {
        const isDeleted = change.type === "deleted";
        const hadAddress = change.type === "updated" && change.old.spec.clusterIP === address;
        return isDeleted || hadAddress ? [key] : [];
      }),
    ],
    reconcile,
  });
}
