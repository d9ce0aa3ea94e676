import type { JSX } from "preact";
import type { SettingWarning } from "../api/connect";
import { plural, visible } from "../ui/format";

/** The settings that are accepted, but have no effect or a surprising one. */
export function ConnectorWarnings({ warnings = [] }: { warnings?: SettingWarning[] | undefined }): JSX.Element | null {
    return warnings.length === 0 ? null : (
        <div class="health warning setting-warnings" role="status" tabIndex={0}>
            <strong>{plural(warnings.length, "warning")} about settings</strong>
            <ul>{warnings.map(({ message }) => <li key={message}>{visible(message)}</li>)}</ul>
        </div>
    );
}
