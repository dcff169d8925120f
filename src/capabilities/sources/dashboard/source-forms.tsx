/** The forms that change and remove an existing source. */
import { ChangeForm } from "#dashboard/parts/form/change-form.tsx";
import { useDraft } from "#dashboard/parts/form/use-draft.ts";
import { hrefOf } from "#dashboard/routes.ts";
import { formatCount } from "#dashboard/state/format-values.ts";
import { emptyRepository } from "./plan-source.ts";
import { planChange, planRemoval } from "./plan-stored-source.ts";
import { RepositoryFields } from "./repository-fields.tsx";
import { buildSourceAction, listChangeRights, type Source } from "./source-requests.ts";

interface SourceFormProps {
  readonly source: Source;
  readonly onClose: () => void;
}

export function ChangeSourceForm({ source, onClose }: SourceFormProps) {
  const { namespace, name, uid, generation } = source.metadata;
  const { url = "", branch = "main", tag, path = "", secretName } = source.spec.git ?? {};
  const draft = useDraft(`source ${uid}`, { ...emptyRepository, url, branch: tag ?? branch, path });
  const edited = { namespace, resource: "manifestsources", name };
  return (
    <ChangeForm
      verb="Save"
      needs={listChangeRights(source)}
      draft={draft}
      plan={(api) => planChange(api, source, draft.value)}
      planKey={String(generation)}
      done={`${name} is changed.`}
      then={onClose}
      onCancel={onClose}
    >
      <RepositoryFields draft={draft} isTag={tag !== undefined} hasSecret={secretName !== undefined} />
      <p class="hint">
        Objects that another address, branch or folder lacks are deleted, except claims and namespaces. For other
        settings, <a href={hrefOf({ view: "apply", edited })}>edit the source as YAML</a>.
      </p>
    </ChangeForm>
  );
}

export function RemoveSourceForm({ source, onClose }: SourceFormProps) {
  const { metadata, status } = source;
  const draft = useDraft(`remove source ${metadata.uid}`, {});
  return (
    <ChangeForm
      verb={`Remove ${metadata.name}`}
      isDestructive
      needs={[buildSourceAction("delete", metadata)]}
      draft={draft}
      plan={(api) => planRemoval(api, source)}
      done={`${metadata.name} is removed. Its objects stay.`}
      then={onClose}
      onCancel={onClose}
    >
      <p>
        The fleet stops following this source. It has applied {formatCount(status.objects.length, "object")}, and
        deletes none of them: applications keep running with their data, and you can then change or delete them here. A
        ServiceAccount that was made for this source is removed, with its rights.
      </p>
    </ChangeForm>
  );
}
