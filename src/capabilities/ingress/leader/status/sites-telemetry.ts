/** Adds the web sites that visitors cannot use to `attention`. */
import { endpointSliceResource } from "#api/kinds/discovery/endpoint-slice.ts";
import { ingressResource } from "#api/kinds/networking/ingress.ts";
import { ingressClassResource } from "#api/kinds/networking/ingress-class.ts";
import { secretResource } from "#api/kinds/secret.ts";
import { serviceResource } from "#api/kinds/service.ts";
import { serviceNameLabel } from "#api/services/service-endpoint.ts";
import type { TelemetryExtension } from "#telemetry/extension.ts";
import { isOfflineIn } from "#telemetry/topics/fleet-view.ts";
import { compareOldestFirst } from "../../contract/ingress-class.ts";
import { listServedIngresses } from "../certificates/plan.ts";
import { findBrokenSites } from "./broken-sites.ts";

export const sitesTelemetry: TelemetryExtension = ({ follow, informers }) => {
  const ingresses = follow(ingressResource);
  const classes = follow(ingressClassResource);
  const secrets = follow(secretResource);
  const services = informers.for(serviceResource).cache;
  const slicesOf = follow(endpointSliceResource).indexBy(({ metadata }) => [
    `${metadata.namespace}/${metadata.labels?.[serviceNameLabel]}`,
  ]);
  return {
    findInFleet(found, view) {
      const { nodes, pods, nowMs } = view;
      const served = listServedIngresses(ingresses.list(), classes.list()).toSorted(compareOldestFirst);
      findBrokenSites(found, served, {
        service: (key) => services.get(key),
        secret: (key) => secrets.get(key),
        hasEndpoints: (key) => slicesOf.get(key).some(({ endpoints }) => endpoints.length > 0),
        pods,
        boards: nodes.filter(({ metadata }) => !isOfflineIn(view)(metadata.name)),
        nowMs,
      });
    },
  };
};
