import type { JSX } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { request } from "../api/client";
import { type Config, connectPath, parseConfig, simpleName, type Validation } from "../api/connect";
import { forget, useAction, useApi } from "../api/hooks";
import { go, route } from "../router";
import { Editor } from "../ui/Editor";
import { Failure, Field, say, Skeleton } from "../ui/parts";
import { SettingGroups } from "./ConnectorSettings";
import { ConnectorWarnings } from "./ConnectorWarnings";

const classKey = "connector.class";

/** Creates a connector, or edits the named one. The worker's validation response defines the fields. */
export function ConnectorForm({ name, stored = {} }: { name?: string; stored?: Config }): JSX.Element {
    const plugins = useApi<{ class: string; type: string }[]>(connectPath("connector-plugins"));
    const [config, setConfig] = useState(stored);
    const [json, setJson] = useState<string | null>(null);
    const [validation, setValidation] = useState<Validation | null>(null);
    const [submitted, setSubmitted] = useState(name !== undefined);
    const [initialState, setInitialState] = useState("RUNNING");
    const [checking, saving] = [useAction(), useAction()];
    const lastRequest = useRef(0);
    const plugin = config[classKey] ?? "";
    const current = () => (json === null ? config : parseConfig(json));

    const validate = async (settings: Config) => {
        if (!settings[classKey]) {
            throw new Error(`Choose a plug-in, or set ${classKey}.`);
        }

        const id = ++lastRequest.current;
        const path = connectPath("connector-plugins", settings[classKey], "config", "validate");
        const result = await request<Validation>("PUT", `${path}?warnings=true`, { name, ...settings });
        if (id === lastRequest.current) {
            setValidation(result);
        }

        return result.error_count === 0;
    };
    const commit = (settings: Config) => {
        setConfig(settings);
        if (settings[classKey]) {
            void checking.run(async () => void await validate(settings));
        }
    };
    useEffect(() => commit(stored), []);

    const whenValid = (then: (settings: Config) => unknown) => void saving.run(async () => {
        const settings = current();
        checking.clear();
        setSubmitted(true);
        if (await validate(settings)) {
            await then(settings);
        }
    });
    const save = async (settings: Config) => {
        const saved = await (name === undefined
            ? request<Config>("POST", connectPath("connectors"), { name: settings["name"], config: settings, initial_state: initialState })
            : request<Config>("PUT", connectPath("connectors", name, "config"), settings));
        forget();
        say(`${name === undefined ? "Created" : "Saved"} ${saved["name"]}`);
        go(route("connectors", saved["name"]!));
    };
    const toggleJson = () => void saving.run(async () => {
        commit(current());
        setJson(json === null ? JSON.stringify(config, null, 2) : null);
    });
    const choose = (className: string) => {
        setValidation(null);
        setSubmitted(false);
        commit({ ...config, [classKey]: className });
    };
    const invalid = submitted ? validation?.configs.filter(({ value }) => value.errors.length > 0) ?? [] : [];
    const problem = saving.problem ?? checking.problem ?? plugins.problem;
    return (
        <form class="connector-form" autocomplete="off" onSubmit={(event) => event.preventDefault()}>
            <div class="tools">
                {json === null && (
                    <Field label="Plug-in">
                        <select value={plugin} disabled={name !== undefined} onChange={(event) => choose(event.currentTarget.value)}>
                            {!plugins.data?.some((one) => one.class === plugin) && <option value={plugin}>{plugin || "Choose…"}</option>}
                            {["source", "sink"].map((type) => (
                                <optgroup key={type} label={type === "sink" ? "Sinks" : "Sources"}>
                                    {plugins.data?.filter((one) => one.type === type).map((one) =>
                                        <option key={one.class} value={one.class} title={one.class}>{simpleName(one.class)}</option>)}
                                </optgroup>
                            ))}
                        </select>
                    </Field>
                )}
                <button type="button" aria-pressed={json !== null} onClick={toggleJson}>Edit as JSON</button>
            </div>
            {json !== null ? <Editor label="Configuration" text={json} language="json" onChange={setJson} />
                : validation ? <SettingGroups validated={validation.configs} config={config} submitted={submitted} onInput={setConfig}
                    onCommit={commit} fixed={name === undefined ? [classKey] : [classKey, "name"]} />
                : checking.busy && <Skeleton />}
            <footer>
                {problem && <Failure problem={problem} />}
                <ConnectorWarnings warnings={validation?.warnings} />
                {invalid.length > 0 && (
                    <div class="failure" role="alert" tabIndex={0}>
                        {invalid.map(({ value }) => <p key={value.name}><strong>{value.name}:</strong> {value.errors.join(" ")}</p>)}
                    </div>
                )}
                <div class="actions">
                    <button type="button" class="primary" disabled={saving.busy} onClick={() => whenValid(save)}>
                        {name === undefined ? "Create" : "Save"}
                    </button>
                    {name === undefined && (
                        <select aria-label="Initial state" onChange={(event) => setInitialState(event.currentTarget.value)}>
                            <option value="RUNNING">and start</option>
                            <option value="PAUSED">paused</option>
                            <option value="STOPPED">stopped</option>
                        </select>
                    )}
                    <button type="button" disabled={saving.busy} onClick={() => whenValid(() => say("The configuration is valid"))}>
                        Validate
                    </button>
                    <a class="button" href={name === undefined ? "/connectors" : route("connectors", name)}>Cancel</a>
                </div>
            </footer>
        </form>
    );
}
