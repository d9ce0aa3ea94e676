using System.Reflection;
using ActorBroker.Model.Services;
using ActorBroker.SchemaRegistry.Store;

namespace ActorBroker.SchemaRegistry.Api;

/// <summary>The routes that describe the server. They work while the topic is unavailable.</summary>
internal static class RegistryInfoRoutes
{
    public static void AddTo(RegistryRouteTable table)
    {
        Add("GET /", "Returns an empty object.", static _ => new Dictionary<string, string>());
        Add("POST /", "Returns an empty object.", static _ => new Dictionary<string, string>());
        Add<string[]>("GET /schemas/types", "Lists the schema types.", static _ => ["JSON", "PROTOBUF", "AVRO"]);
        Add("GET /v1/metadata/version", "Returns the server's version.", static _ => ReadRelease());
        Add("GET /v1/metadata/id", "Returns the cluster's id.", static store => new RegistryIdentity(
            new([], new() { ["kafka-cluster"] = store.Context.ClusterId, ["schema-registry-cluster"] = "schema-registry" })));
        Add(
            $"GET {RegistryWriter.MaxIdsPath}", "Returns the highest id that this node has seen in each context.",
            static store => store.Reader.State.MaxIds.ToDictionary());
        table.Write($"POST {MirroredRegistries.ImportPath}", "Only for other nodes of the cluster.", ImportAsync, response: null);

        void Add<T>(string signature, string summary, Func<RegistryStore, T> read) => table.Read<T>(signature, summary, async call =>
        {
            // Reads are never forwarded for a client, so a forwarded one is another node's own.
            if (!call.Request.IsForwarded)
            {
                await call.Access.DemandAnyAsync(call.Store.Reader.State, call.Request.Cancellation).ConfigureAwait(false);
            }

            return read(call.Store);
        });
    }

    private static async Task ImportAsync(RegistryCall call)
    {
        if (!call.Request.IsForwarded || call.Request.Caller.Principal != CallerIdentity.Node.Principal)
        {
            throw new ServiceException(403, "CLUSTER_AUTHORIZATION_FAILED", "Only other nodes of the cluster may call this route.");
        }

        var isDone = await call.Store.Mirrors.ImportAsync(isForwarded: true, call.Request.Cancellation).ConfigureAwait(false);
        await RegistryResponses.WriteAsync(call.Request.Http, isDone ? "true"u8.ToArray() : "false"u8.ToArray()).ConfigureAwait(false);
    }

    private static RegistryRelease ReadRelease()
    {
        var version = typeof(RegistryRelease).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>();
        var parts = (version?.InformationalVersion ?? "unknown").Split('+');
        return new(parts[0], parts.ElementAtOrDefault(1) ?? "unknown");
    }
}
