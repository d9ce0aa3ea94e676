using System.Net;
using System.Text.Json.Nodes;
using ActorBroker.Cli.Backups;
using ActorBroker.Client.Serdes;

namespace ActorBroker.Cli.Registry;

/// <summary>Copies one registry into another with the same ids and versions. A second run copies only what is new.</summary>
internal sealed class RegistryImport(
    SchemaRegistryClient source, SchemaRegistryClient target, RegistryContents wanted, RegistryContents present, TransferProgress progress)
{
    private const string ImportMode = "IMPORT";

    /// <summary>Gets whether the target may give the id of a permanently deleted schema to a different one.</summary>
    public bool ReusesIds { get; init; }

    public int Imported { get; private set; }

    public int AlreadyPresent { get; private set; }

    public List<string> Errors { get; } = [];

    public static async Task<RegistryImport> RunAsync(
        CommandContext context, SchemaRegistryClient source, SchemaRegistryClient target, bool isDryRun, bool reusesIds,
        CancellationToken cancellation)
    {
        using var progress = new TransferProgress(context);
        var present = await RegistryContents.ReadAsync(target, "Reading the target", progress, cancellation);
        var wanted = await RegistryContents.ReadAsync(source, "Reading the source", progress, cancellation);
        var import = new RegistryImport(source, target, wanted, present, progress) { ReusesIds = reusesIds };
        await import.CompareAsync(cancellation);
        if (import.Errors.Count > 0)
        {
            import.Errors.Add("nothing was imported. Import into a registry in which no client has registered these ids.");
        }
        else if (isDryRun)
        {
            import.Imported = wanted.Versions.Count - import.AlreadyPresent;
        }
        else
        {
            await import.WriteAsync(cancellation);
        }

        return import;
    }

    private static bool AreEqual(SchemaDto one, SchemaDto other) =>
        one.SchemaType == other.SchemaType && one.Schema == other.Schema && (one.References ?? []).SequenceEqual(other.References ?? []);

    private async Task CompareAsync(CancellationToken cancellation)
    {
        var byId = present.Versions.Values.ToLookup(static version => version.QualifiedId);
        foreach (var version in wanted.Versions.Values.OrderBy(static version => version.Key))
        {
            var existing = present.Versions.GetValueOrDefault(version.Key);
            if (existing is not null && existing.Schema.Id != version.Schema.Id)
            {
                Errors.Add($"{version} has id {version.Schema.Id} in the source, but id {existing.Schema.Id} in the target.");
            }
            else if (byId[version.QualifiedId].FirstOrDefault() is { } holder && !await HoldsAsync(holder, version.Schema, cancellation))
            {
                Errors.Add($"{version} needs id {version.Schema.Id}, which the target has given to a different schema in {holder}.");
            }
            else if (existing is not null)
            {
                AlreadyPresent++;
            }
        }
    }

    /// <summary>Registries print the same schema differently, so the target decides when the texts differ.</summary>
    private async Task<bool> HoldsAsync(FetchedVersion holder, SchemaDto schema, CancellationToken cancellation)
    {
        try
        {
            return AreEqual(holder.Schema, schema) || AreEqual(holder.Schema, await target.Http.SendAsync<SchemaDto>(
                HttpMethod.Post, $"{SchemaRegistryClient.PathOf(holder.Subject)}?deleted=true",
                schema with { Subject = null, Id = null, Guid = null, Version = null }, cancellation));
        }
        catch (SchemaRegistryException error) when (error.StatusCode is HttpStatusCode.NotFound or HttpStatusCode.UnprocessableContent)
        {
            return false;
        }
    }

    /// <summary>Returns the source's versions, each after those it refers to.</summary>
    private List<FetchedVersion> Order()
    {
        var (ordered, seen) = (new List<FetchedVersion>(), new HashSet<(string, int)>());
        var pending = new Stack<((string, int) Key, bool IsReady)>(wanted.Versions.Keys.OrderDescending().Select(key => (key, false)));
        while (pending.TryPop(out var next))
        {
            if (next.IsReady)
            {
                ordered.Add(wanted.Versions[next.Key]);
            }
            else if (seen.Add(next.Key) && wanted.Versions.TryGetValue(next.Key, out var version))
            {
                pending.Push((next.Key, true));
                foreach (var reference in version.Schema.References ?? [])
                {
                    pending.Push(((SchemaDto.Qualify(reference, version.Subject), reference.Version), false));
                }
            }
        }

        return ordered;
    }

    private async Task WriteAsync(CancellationToken cancellation)
    {
        var ordered = Order();
        var missing = ordered.FindAll(version => !present.Versions.ContainsKey(version.Key));
        var modes = new Dictionary<string, string?>();
        try
        {
            // The mode covers whole contexts, so that no producer takes an id that is still to be imported.
            foreach (var context in missing.Select(static version => version.QualifiedId.Context).Distinct())
            {
                var previous = await GetModeAsync(context, cancellation);
                await SetModeAsync(context, ImportMode);
                modes[context] = previous;
            }

            await progress.RunAsync(("Importing", missing.Count, "versions"), [missing], CopyAsync, cancellation);
            foreach (var context in modes.Keys)
            {
                await TryAsync("reserve the source's highest id", () => ReserveDeletedIdsAsync(context, cancellation));
            }

            foreach (var version in ordered.Where(NeedsDeleting).Reverse())
            {
                await TryAsync(
                    $"soft-delete {version}", () => target.DeleteVersionAsync(version.Subject, version.Version, false, cancellation));
            }

            await CopyConfigsAsync(cancellation);
        }
        finally
        {
            foreach (var (context, mode) in modes)
            {
                await SetModeAsync(context, mode);
            }
        }

        await WarnAboutImportModeAsync(cancellation);
    }

    private bool NeedsDeleting(FetchedVersion version) =>
        version.IsDeleted && present.Versions.GetValueOrDefault(version.Key) is { IsDeleted: false };

    private async ValueTask CopyAsync(List<FetchedVersion> versions, CancellationToken cancellation)
    {
        foreach (var version in versions)
        {
            await TryAsync($"import {version}", async () =>
            {
                await PostAsync(version.Subject, version.Schema, cancellation);
                present.Versions[version.Key] = version with { IsDeleted = false };
                Imported++;
            });
            progress.Advance(1);
        }
    }

    private async Task PostAsync(string subject, SchemaDto schema, CancellationToken cancellation)
    {
        var stored = await target.Http.SendAsync<SchemaDto>(
            HttpMethod.Post, $"{SchemaRegistryClient.PathOf(subject)}/versions{(ReusesIds ? "?force=true" : "")}",
            schema with { Subject = null }, cancellation);
        if (stored.Id != schema.Id || (stored.Version ?? schema.Version) != schema.Version)
        {
            throw new SchemaRegistryException($"the target has it as version {stored.Version} with id {stored.Id}.")
            {
                StatusCode = HttpStatusCode.Conflict,
            };
        }
    }

    /// <summary>
    /// If the source's newest schemas were permanently deleted, the target would reuse their ids, which records may still
    /// carry. Importing and deleting a placeholder raises the target's counter.
    /// </summary>
    private async Task ReserveDeletedIdsAsync(string context, CancellationToken cancellation)
    {
        var highest = wanted.Versions.Values.Where(version => version.QualifiedId.Context == context).Max(version => version.Schema.Id);
        var maxId = (await FindAsync(source, highest))?.MaxId;
        if (maxId > (await FindAsync(target, highest))?.MaxId && await FindAsync(source, maxId) is null)
        {
            var (subject, text) = ($"{context}reserved-id-{maxId}", $$"""{"type":"fixed","name":"Reserved{{maxId}}","size":1}""");
            await PostAsync(subject, new SchemaDto { Id = maxId, Version = 1, Schema = text }, cancellation);
            await target.DeleteSubjectAsync(subject, permanent: false, CancellationToken.None);
            await target.DeleteSubjectAsync(subject, permanent: true, CancellationToken.None);
        }

        Task<SchemaDto?> FindAsync(SchemaRegistryClient registry, int? id) => registry.Http.FindAsync<SchemaDto>(
            $"schemas/ids/{id}?fetchMaxId=true{(context.Length == 0 ? "" : $"&subject={Uri.EscapeDataString(context)}")}", cancellation);
    }

    private async Task CopyConfigsAsync(CancellationToken cancellation)
    {
        var changed = wanted.Configs.Where(one => !JsonNode.DeepEquals(one.Value, present.Configs.GetValueOrDefault(one.Key)));
        foreach (var (path, config) in changed)
        {
            if (config.Remove("compatibilityLevel", out var level))
            {
                config["compatibility"] = level;
            }

            await TryAsync($"copy /{path}", () => target.Http.SendAsync<JsonObject>(HttpMethod.Put, path, config, cancellation));
        }
    }

    /// <summary>The user may have set the mode for a migration, or a run that was killed may have left it.</summary>
    private async Task WarnAboutImportModeAsync(CancellationToken cancellation)
    {
        foreach (var context in wanted.Contexts)
        {
            if (await GetModeAsync(context, cancellation) == ImportMode)
            {
                progress.Warn("the target stays in IMPORT mode, in which clients cannot register schemas. To leave it, run "
                    + $"actorbroker schemas alter --mode READWRITE{(context.Length == 0 ? "" : $" --subject {context}")}");
            }
        }
    }

    private async Task<string?> GetModeAsync(string context, CancellationToken cancellation) =>
        (string?)(await target.Http.FindAsync<JsonObject>(RegistryContents.PathOf("mode", context), cancellation))?["mode"];

    /// <summary>Sets or, with null, removes a context's mode. It cannot be cancelled, so that Ctrl+C restores the mode.</summary>
    private Task<JsonObject> SetModeAsync(string context, string? mode) => target.Http.SendAsync<JsonObject>(
        mode is null ? HttpMethod.Delete : HttpMethod.Put, $"{RegistryContents.PathOf("mode", context)}?force=true",
        mode is null ? null : new JsonObject { ["mode"] = mode }, CancellationToken.None);

    /// <summary>Records a rejection and continues, so that one bad schema does not hold back the others.</summary>
    private async Task TryAsync(string step, Func<Task> run)
    {
        try
        {
            await run();
        }
        catch (SchemaRegistryException error) when (!error.IsRetriable)
        {
            Errors.Add($"failed to {step}: {error.Message}");
        }
    }
}
