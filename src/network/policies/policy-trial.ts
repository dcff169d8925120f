import type { IsolatedPod } from "#api/rules/network-policy/board-policies.ts";
import { renderChange } from "../element-table/render-change.ts";
import { trialTableName } from "../kernel-support/ports.ts";
import { PolicyChains } from "./policy-chains.ts";
import { podElements, requiredSets } from "./policy-elements.ts";
import { policyTableShape } from "./table-shape.ts";

/** A sample pod whose policy has every kind of peer and port. */
const samplePod: IsolatedPod = {
  address: "10.42.1.2",
  ingress: [
    {
      peers: {
        groups: ["sample"],
        blocks: [
          { cidr: "192.0.2.0/24", except: ["192.0.2.0/28"] },
          { cidr: "198.51.100.0/24", except: [] },
          { cidr: "203.0.113.0/24", except: [] },
        ],
      },
      ports: [
        { protocol: "TCP", name: "http" },
        { protocol: "UDP", first: 53, last: 53 },
        { protocol: "UDP", first: 5_000, last: 5_010 },
      ],
    },
  ],
  egress: [],
};

/** Renders the NetworkPolicy table for a sample pod, as a trial ruleset. */
export function samplePolicyRules(options: { readonly resets: boolean }): string {
  const podChains = new PolicyChains();
  const adds = podElements(samplePod, podChains);
  const { maps, chains } = policyTableShape(options);
  const shape = { maps: [...maps, ...requiredSets([samplePod])], chains: [...chains, ...podChains.all] };
  return renderChange(`ip ${trialTableName}`, { isAnew: true, shape, removes: [], adds });
}
