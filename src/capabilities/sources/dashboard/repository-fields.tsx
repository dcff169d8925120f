/** The fields for a repository's address and credentials. The address decides which credentials are asked for. */
import { TextField } from "#dashboard/parts/form/fields.tsx";
import type { Draft } from "#dashboard/parts/form/use-draft.ts";
import { isSshAddress, type RepositoryInput } from "./plan-source.ts";

export interface RepositoryFieldsProps {
  readonly draft: Pick<Draft<RepositoryInput>, "value" | "set">;
  readonly isTag?: boolean;
  /** Whether the source has credentials already, which empty fields leave as they are. */
  readonly hasSecret?: boolean;
}

export function RepositoryFields({ draft, isTag = false, hasSecret = false }: RepositoryFieldsProps) {
  const bind = (field: keyof RepositoryInput) => ({
    value: draft.value[field],
    onChange: (value: string) => draft.set({ [field]: value }),
  });
  const placeholder = hasSecret ? "unchanged" : undefined;
  return (
    <>
      <TextField
        label="Address"
        hint="As for git clone: https://git.example.com/farm/fleet.git, or git@git.example.com:farm/fleet.git for SSH."
        {...bind("url")}
      />
      <div class="form-row">
        <TextField label={isTag ? "Tag" : "Branch"} {...bind("branch")} />
        <TextField label="Folder" placeholder="all folders" {...bind("path")} />
      </div>
      {isSshAddress(draft.value.url) ? (
        <>
          <TextField
            label="Private key"
            hint="A key without a passphrase. Add its public key to the repository as a deploy key."
            lines={3}
            placeholder={placeholder}
            {...bind("privateKey")}
          />
          <TextField
            label="Key of the git server"
            hint="The SSH host key that the server's operator publishes, or the output of ssh-keyscan."
            lines={2}
            placeholder={placeholder}
            {...bind("hostKeys")}
          />
        </>
      ) : (
        <>
          <TextField
            label="Token"
            hint="Only for a private repository. Use a token that may only read."
            isSecret
            placeholder={placeholder}
            {...bind("token")}
          />
          <details class="folded">
            <summary>User name, or a server with its own CA</summary>
            <div class="stack">
              <TextField label="User name" placeholder={placeholder ?? "git"} {...bind("username")} />
              <TextField label="Certificate of the CA" lines={3} placeholder={placeholder} {...bind("caCertificate")} />
            </div>
          </details>
        </>
      )}
    </>
  );
}
