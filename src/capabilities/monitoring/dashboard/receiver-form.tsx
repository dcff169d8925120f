/** The form that adds or changes an alert receiver, and then asks for a test message. */
import { errorMessage, showNotice } from "#dashboard/parts/actions.tsx";
import { ChangeForm } from "#dashboard/parts/form/change-form.tsx";
import { BoardPicker, CheckField, SelectField, TextField } from "#dashboard/parts/form/fields.tsx";
import { type Draft, useDraft } from "#dashboard/parts/form/use-draft.ts";
import { summary } from "#dashboard/store.ts";
import type { AlertReceiver } from "../contract/alert-receiver.ts";
import { destinationNamespace } from "../contract/destination-settings.ts";
import { alertSubjects, defaultHeartbeatSeconds, isChatType, receiverTypes } from "../contract/receiver-types.ts";
import {
  hasToken,
  planReceiver,
  type ReceiverInput,
  readReceiverInput,
  suggestDashboardUrl,
  suggestName,
} from "./receiver-input.ts";
import { adoptSecret, buildReceiverAction, requestTest } from "./receiver-requests.ts";
import { receiverServices } from "./receiver-services.ts";

interface ReceiverFormProps {
  readonly receivers: readonly AlertReceiver[];
  /** The receiver to change; undefined for a new one. */
  readonly existing: AlertReceiver | undefined;
  readonly onClose: () => void;
}

interface FieldsProps {
  readonly draft: Draft<ReceiverInput>;
}

const serviceOptions = receiverTypes.map((value) => ({ value, words: receiverServices[value].words }));
const secretRights = ["create", "patch"].map((verb) => ({
  verb,
  group: "",
  resource: "secrets",
  namespace: destinationNamespace,
}));

export function ReceiverForm({ receivers, existing, onClose }: ReceiverFormProps) {
  const { timeZone } = Intl.DateTimeFormat().resolvedOptions();
  const dashboardUrl = suggestDashboardUrl(location, summary.value?.voters ?? []);
  const options = existing?.spec ?? { type: "ntfy", timeZone, dashboardUrl };
  const draft = useDraft(
    `receiver ${existing?.metadata.name ?? ""}`,
    readReceiverInput(options, existing === undefined),
  );
  const { type, hasNewAddress } = draft.value;
  const suggested = suggestName(type, receivers);
  const name = existing?.metadata.name ?? (draft.value.name.trim() || suggested);
  const finish = async () => {
    try {
      if (hasNewAddress) await adoptSecret(name);
      await requestTest(name);
    } catch (error) {
      showNotice("bad", `${name} is saved, but no test message was sent. ${errorMessage(error)}`);
    }
    onClose();
  };
  return (
    <ChangeForm
      verb="Save and test"
      needs={[
        buildReceiverAction("patch"),
        ...(existing ? [] : [buildReceiverAction("create")]),
        ...(hasNewAddress ? secretRights : []),
      ]}
      draft={draft}
      plan={() => planReceiver(name, draft.value, existing)}
      planKey={name}
      done={`The receiver ${name} is saved.`}
      then={() => void finish()}
      onCancel={onClose}
    >
      {existing === undefined ? (
        <div class="form-row">
          <SelectField label="Service" options={serviceOptions} value={type} onChange={(type) => draft.set({ type })} />
          <TextField label="Name" placeholder={suggested} {...bindField(draft, "name")} />
        </div>
      ) : (
        <CheckField
          label="Replace the address and the credentials"
          hint="Otherwise the saved ones stay. This form never reads them from their Secret."
          {...bindField(draft, "hasNewAddress")}
        />
      )}
      <DestinationFields draft={draft} />
      {hasNewAddress && <CredentialFields draft={draft} />}
      {type !== "heartbeat" && <MessageFields draft={draft} />}
      {type !== "heartbeat" && <MatchFields draft={draft} />}
    </ChangeForm>
  );
}

function bindField<Key extends keyof ReceiverInput>(draft: Draft<ReceiverInput>, key: Key) {
  return { value: draft.value[key], onChange: (value: ReceiverInput[Key]) => draft.set({ [key]: value }) };
}

function DestinationFields({ draft }: FieldsProps) {
  const { type, hasNewAddress } = draft.value;
  return (
    <>
      {hasNewAddress && (
        <TextField
          label="Address"
          hint={receiverServices[type].hint}
          isSecret={!["telegram", "alertmanager", "mqtt"].includes(type)}
          {...bindField(draft, "url")}
        />
      )}
      {type === "telegram" && hasNewAddress && (
        <TextField
          label="Bot token"
          hint="Get a bot and its token from @BotFather."
          isSecret
          {...bindField(draft, "token")}
        />
      )}
      {type === "telegram" && (
        <TextField
          label="Chat"
          hint="The chat's id, or a channel's @name. Write to your bot, and find the id at https://api.telegram.org/bot<token>/getUpdates."
          {...bindField(draft, "chat")}
        />
      )}
      {type === "mqtt" && <TextField label="Topic" placeholder="home/alerts" {...bindField(draft, "topic")} />}
      {type === "heartbeat" && (
        <TextField
          label="Seconds between requests"
          placeholder={String(defaultHeartbeatSeconds)}
          {...bindField(draft, "interval")}
        />
      )}
    </>
  );
}

function CredentialFields({ draft }: FieldsProps) {
  const { type } = draft.value;
  return (
    <details class="folded">
      <summary>{isChatType(type) ? "Certificate" : "Credentials and certificate"}</summary>
      <div class="stack more">
        {!isChatType(type) && (
          <div class="form-row">
            {hasToken(type) && <TextField label="Token" isSecret {...bindField(draft, "token")} />}
            <TextField label="User" {...bindField(draft, "username")} />
            <TextField label="Password" isSecret {...bindField(draft, "password")} />
          </div>
        )}
        <TextField
          label="Certificate of the server's authority"
          hint="As PEM text. It is needed only if the boards do not trust that authority."
          lines={3}
          {...bindField(draft, "authority")}
        />
      </div>
    </details>
  );
}

function MessageFields({ draft }: FieldsProps) {
  return (
    <details class="folded">
      <summary>Time zone, links and log lines</summary>
      <div class="stack more">
        <TextField
          label="Time zone"
          hint="If this is empty, messages use the zone of the boards."
          suggestions={Intl.supportedValuesOf("timeZone")}
          {...bindField(draft, "timeZone")}
        />
        <TextField
          label="Links lead to"
          hint="This dashboard, as your phone reaches it. If this is empty, links lead to a voter that is online."
          {...bindField(draft, "dashboardUrl")}
        />
        <CheckField
          label="Include the last log lines of a crash"
          hint="Log lines may contain secrets."
          {...bindField(draft, "logLines")}
        />
      </div>
    </details>
  );
}

function MatchFields({ draft }: FieldsProps) {
  const { about } = draft.value;
  return (
    <details class="folded">
      <summary>Send only some problems</summary>
      <div class="stack more">
        <CheckField label="Only critical problems" {...bindField(draft, "isCriticalOnly")} />
        <fieldset class="form-group">
          <legend>Only problems with</legend>
          <div class="form-row">
            {alertSubjects.map((subject) => (
              <CheckField
                key={subject}
                label={subject}
                value={about.includes(subject)}
                onChange={(isOn) =>
                  draft.set({ about: isOn ? [...about, subject] : about.filter((each) => each !== subject) })
                }
              />
            ))}
          </div>
        </fieldset>
        <TextField label="Only in these namespaces" placeholder="all" {...bindField(draft, "namespaces")} />
        <BoardPicker label="Only on these boards" {...bindField(draft, "boards")} />
      </div>
    </details>
  );
}
