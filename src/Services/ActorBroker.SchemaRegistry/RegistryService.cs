using System.Text.Json;
using ActorBroker.Client;
using ActorBroker.Http;
using ActorBroker.SchemaRegistry.Api;
using ActorBroker.SchemaRegistry.Decisions;
using ActorBroker.SchemaRegistry.State;
using ActorBroker.SchemaRegistry.Store;
using ActorBroker.Schemas;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.SchemaRegistry;

/// <summary>Confluent's Schema Registry API, with its state in a topic. See docs/reference/schema-registry.md.</summary>
internal sealed class RegistryService : IHttpService, ISchemaRegistry
{
    private RegistryStore store = null!;

    public IEnumerable<ServiceRoute> Routes
    {
        get
        {
            var table = new RegistryRouteTable(() => store);
            SubjectRoutes.AddTo(table);
            SchemaIdRoutes.AddTo(table);
            ScopeRoutes.AddTo(table);
            RegistryInfoRoutes.AddTo(table);
            return table.Routes;
        }
    }

    public string? Problem => store.Reader.Problem;

    public bool ServesWhileDormant => true;

    public Task StartAsync(ServiceContext context, CancellationToken stopping)
    {
        store = new RegistryStore(context, stopping);
        return Task.CompletedTask;
    }

    public Task RunAsync(CancellationToken stopping) => Task.WhenAny(store.Reader.RunAsync(), store.Mirrors.RunAsync()).Unwrap();

    public Task WriteErrorAsync(HttpContext http, ServiceException problem) => RegistryResponses.WriteErrorAsync(http, problem);

    public RegistrySchema? FindLoaded(string subject, SchemaPointer pointer, bool inContext = false)
    {
        var state = store.Reader.State;
        var name = inContext ? SubjectName.Parse(subject) : state.Unalias(Locate(subject));
        var only = inContext ? null : name.Full;
        var versions = pointer.Guid is { } guid ? state.WithGuid(guid, only) : state.WithId(pointer.Id, name.Context, only);
        return Expose((state, versions.FirstOrDefault(version => version.Name.Context == name.Context)));
    }

    public bool HasLoaded(int id) => store.Reader.State.WithId(id).Any();

    public Task CatchUpAsync(CancellationToken cancellation) => ReadAsync(cancellation).AsTask();

    public async ValueTask<RegistrySchema?> FindByIdAsync(Caller? caller, int id, string? subject, CancellationToken cancellation)
    {
        var operations = As(caller, cancellation);
        var hint = operations.InContextOfTopic(SubjectName.Parse(subject ?? ""));
        return Expose(await TranslateAsync(operations.FindByIdAsync(id, hint)).ConfigureAwait(false));
    }

    public async ValueTask<RegistrySchema?> FindByGuidAsync(Caller? caller, Guid guid, CancellationToken cancellation) =>
        Expose(await TranslateAsync(As(caller, cancellation).FindByGuidAsync(guid)).ConfigureAwait(false));

    public async ValueTask<RegistrySchema?> FindVersionAsync(Caller? caller, string subject, int version, CancellationToken cancellation)
    {
        var state = await ReadAsync(cancellation).ConfigureAwait(false);
        return Expose((state, As(caller, cancellation).FindVersion(state, Locate(subject), version, deleted: false)));
    }

    public async ValueTask<IReadOnlyList<ListedVersion>> ListVersionsAsync(Caller caller, string? subject, CancellationToken cancellation)
    {
        var (state, access) = (await ReadAsync(cancellation).ConfigureAwait(false), AccessOf(caller));
        var versions = subject is null
            ? state.BySubject.Where(access.CanRead)
            : state.VersionsOf(access.Resolve(state, Locate(subject), AclOperation.Describe).Full, deleted: true);
        return [.. versions.Select(static one =>
            new ListedVersion(one.Subject, one.Version, one.Id, one.Guid, one.Content.Format, one.Deleted))];
    }

    public async Task<RegistrySchema> RegisterAsync(
        Caller caller, string subject, SchemaFormat format, string text, bool normalize, CancellationToken cancellation)
    {
        var (name, request) = (Locate(subject), new SchemaSubmission(text, format.ToString().ToUpperInvariant()));
        var path = $"/subjects/{Uri.EscapeDataString(subject)}/versions{(normalize ? "?normalize=true" : "")}";
        var call = new ServiceCall(caller, "POST", path, RegistryApiJson.Serialize(request));
        var write = new RegistryWrite(call, IsForwarded: false, state =>
        {
            var (added, records) = As(caller, cancellation).Register(state, name, request, normalize, force: false);
            return new(_ => RegistryApiJson.Serialize(RegistryEntry.Of(added)), records);
        });
        var (status, body) = await TranslateAsync<(int, byte[])>(new(store.Writer.ExecuteAsync(write, cancellation))).ConfigureAwait(false);
        if (status != 200)
        {
            var error = JsonSerializer.Deserialize(body, RegistryApiJson.Compact.RegistryErrorBody)!;
            throw Enum.IsDefined((RegistryCode)error.ErrorCode)
                ? RegistryResponses.ProblemOf(new((RegistryCode)error.ErrorCode, error.Message))
                : new ServiceException(status, status == 403 ? "TOPIC_AUTHORIZATION_FAILED" : "REGISTRATION_FAILED", error.Message);
        }

        var entry = JsonSerializer.Deserialize(body, RegistryApiJson.Compact.RegistryEntry)!;
        if (FindLoaded(subject, new(entry.Id!.Value)) is null)
        {
            await CatchUpAsync(cancellation).ConfigureAwait(false);
        }

        return (FindLoaded(subject, new(entry.Id.Value)) ?? throw RegistryResponses.ProblemOf(RegistryRejection.NoVersion(entry.Version)))
            with { Version = entry.Version };
    }

    public async Task<RegistrySchema?> LookUpAsync(
        Caller caller, string subject, SchemaFormat format, string text, bool normalize, CancellationToken cancellation)
    {
        var state = await ReadAsync(cancellation).ConfigureAwait(false);
        var name = AccessOf(caller).Resolve(state, Locate(subject), AclOperation.Describe);
        var request = new SchemaSubmission(text, format.ToString().ToUpperInvariant());
        var search = store.Work.ComputeAsync(
            () => As(caller, cancellation).Parse(state, name, request, normalize, allowDeleted: true).FindInSubject(false).FirstOrDefault(),
            cancellation);
        return Expose((state, await TranslateAsync<StoredVersion?>(new(search)).ConfigureAwait(false)));
    }

    public async Task<bool> InheritsWriteRulesAsync(Caller caller, string subject, CancellationToken cancellation)
    {
        var state = await ReadAsync(cancellation).ConfigureAwait(false);
        var name = AccessOf(caller).Resolve(state, Locate(subject), AclOperation.Write);
        var (config, latest) = (state.ConfigOf(name), state.Find(name.Full, -1, false));
        return HasWriteRules(SchemaRuleSet.Merge(config.DefaultRuleSet, latest?.Content.RuleSet, config.OverrideRuleSet));
    }

    public ValueTask DisposeAsync()
    {
        store?.Dispose();
        return ValueTask.CompletedTask;
    }

    private static bool HasWriteRules(SchemaRuleSet? rules) =>
        rules is not null && rules.AllRules().Any(static rule => rule is { Mode: "WRITE" or "WRITEREAD", Disabled: not true });

    private static async ValueTask<T> TranslateAsync<T>(ValueTask<T> operation)
    {
        try
        {
            return await operation.ConfigureAwait(false);
        }
        catch (RegistryRejection rejection)
        {
            throw RegistryResponses.ProblemOf(rejection);
        }
    }

    private ValueTask<RegistryState> ReadAsync(CancellationToken cancellation) =>
        TranslateAsync<RegistryState>(new(store.Reader.CatchUpAsync(cancellation)));

    private SubjectName Locate(string subject) => AccessOf(null).Locate(SubjectName.Parse(subject));

    private RegistryOperations As(Caller? caller, CancellationToken cancellation) => new(store, AccessOf(caller), cancellation);

    private SubjectAccess AccessOf(Caller? caller) => new(caller, store.Context.Node);

    private RegistrySchema? Expose((RegistryState State, StoredVersion? Version) found) => found is (var state, { } version)
        ? new(version.Id, version.Subject, version.Version, version.Content.Format, () => store.Parser.Parse(state, version))
        {
            HasWriteRules = HasWriteRules(version.Content.RuleSet),
        }
        : null;
}
