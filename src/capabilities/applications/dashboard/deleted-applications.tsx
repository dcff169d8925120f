/** The deleted applications in the trash, each with the button that brings it back. */
import { useSignal } from "@preact/signals";
import { nodeResource } from "#api/kinds/node.ts";
import { applicationKey } from "#api/rules/applications/application-ref.ts";
import { isBoardClaim } from "#api/rules/applications/board-claim.ts";
import { listApplications } from "#api/rules/applications/read-applications.ts";
import { httpStatus, ignoreStatus } from "#api/send-request.ts";
import { list } from "#api/typed-requests.ts";
import type { KubeApi } from "#dashboard/link/kube-api.ts";
import { openRequestSession } from "#dashboard/link/request-session.ts";
import { ActionButton, showNotice, type Task } from "#dashboard/parts/actions.tsx";
import { Ago } from "#dashboard/parts/figures.tsx";
import { useAnswer } from "#dashboard/parts/use-answer.tsx";
import { findFile, listRecords, type StoredRecord } from "../contract/deleted/deleted-application.ts";
import { hasDataIn, listTrash } from "../contract/deleted/locate-data.ts";
import { DialogList } from "./dialog-list.tsx";
import { openWarningSession } from "./subject.ts";

const askEveryMs = 10_000;

export function DeletedApplications() {
  const restores = useSignal(0);
  const records = useAnswer(listRestorable, `deleted ${restores.value}`, askEveryMs).value ?? [];
  if (records.length === 0) return null;
  return (
    <ul class="trash" aria-label="Deleted applications">
      {records.map((record) => (
        <Entry key={record.id} record={record} onRestored={() => (restores.value += 1)} />
      ))}
    </ul>
  );
}

function Entry({ record, onRestored }: { readonly record: StoredRecord; readonly onRestored: () => void }) {
  const { name, namespace, deletedMs, volumes } = record.deleted;
  const claims = volumes.map(({ claim }) => claim).filter((claim) => !isBoardClaim(claim));
  const contents = [
    ...(findFile(record.deleted) ? ["its Compose file"] : []),
    ...(claims.length > 0 ? [`the data of ${claims.join(", ")}`] : []),
  ];
  return (
    <li>
      <span>
        The application <strong>{name}</strong> in {namespace}
        <span class="reason">
          Deleted <Ago atMs={deletedMs} />
          {contents.length > 0 && `, with ${contents.join(" and ")}`}.
        </span>
      </span>
      <span>
        <ActionButton
          label="Restore"
          spokenLabel={`Restore ${name}`}
          action={{ verb: "create", group: "", resource: "persistentvolumes" }}
          plan={(api) => planRestore(api, record, onRestored)}
        />
      </span>
    </li>
  );
}

/** An application that runs is left out, unless the trash has data of it. */
async function listRestorable(api: KubeApi): Promise<readonly StoredRecord[]> {
  const records = (await listRecords(api.send).catch(ignoreStatus(httpStatus.forbidden))) ?? [];
  if (records.length === 0) return [];
  const trash = listTrash(await list(openRequestSession(api), nodeResource));
  const running = (await listApplications(api.send, undefined)).filter(({ workloads }) => workloads.length > 0);
  const keys = new Set(running.map(applicationKey));
  return records.filter(({ deleted }) => !keys.has(applicationKey(deleted)) || hasDataIn(trash, deleted));
}

async function planRestore(api: KubeApi, record: StoredRecord, onRestored: () => void): Promise<Task> {
  const { name } = record.deleted;
  const { prepareApplicationRestore } = await import("../contract/deleted/restore-application.ts");
  const session = openWarningSession(api);
  const { questions, warnings, run } = await prepareApplicationRestore(session, record, { force: false });
  const confirm = { title: `Restore ${name}?`, details: <DialogList label="Effects" lines={questions} />, warnings };
  return {
    ...(questions.length + warnings.length > 0 && { confirm }),
    async run() {
      const advice = await run();
      if (advice !== undefined) showNotice("warning", advice);
      onRestored();
    },
    begun: `${name} is being restored. Keep this tab open.`,
    done: `${name} is restored.`,
    subject: applicationKey(record.deleted),
  };
}
