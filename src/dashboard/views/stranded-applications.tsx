/** Names the applications that may run only on a board which is about to be removed. */

import { apiPath } from "#api/api-path.ts";
import { matchesNodeSelectorAndAffinity } from "#api/rules/scheduling/node-affinity.ts";
import type { Labels } from "#api/selectors/label-selector.ts";
import type { KubeApi } from "../link/kube-api.ts";
import { listTemplates, type Template } from "../link/list-templates.ts";
import { ApplicationLink } from "../parts/application-link.tsx";
import { useAnswer } from "../parts/use-answer.tsx";

interface LabelledNode {
  readonly metadata: { readonly name: string; readonly labels: Labels };
}

async function listStranded(api: KubeApi, node: string): Promise<readonly Template[]> {
  const [templates, nodes] = await Promise.all([
    listTemplates(api, undefined),
    api.listItems<LabelledNode>(apiPath({ resource: "nodes" })),
  ]);
  return templates.filter(({ spec }) => {
    const matching = nodes.filter((each) => matchesNodeSelectorAndAffinity(spec, each));
    return matching.length === 1 && matching[0]?.metadata.name === node;
  });
}

export function StrandedApplications({ node }: { readonly node: string }) {
  const { value = [], trouble } = useAnswer((api) => listStranded(api, node), node);
  if (trouble !== undefined) return <p>The effects on applications are unknown: {trouble}</p>;
  if (value.length === 0) return null;
  return (
    <ul class="notice tone-warning" aria-label="Applications without another board">
      {value.map(({ place }) => (
        <li key={JSON.stringify(place)}>
          <ApplicationLink place={place} /> may run only on {node}. It stays down until you allow another board on its
          page.
        </li>
      ))}
    </ul>
  );
}
