using System.Runtime.CompilerServices;
using ActorBroker.Amqp.Connections;
using ActorBroker.Model.Access;
using ActorBroker.Model.Security;
using ActorBroker.Queues;
using ActorBroker.Queues.Topology;
using ActorBroker.Services.Runtime.State;

namespace ActorBroker.Azure.Security;

/// <summary>Finds shared access keys in the node's settings and in entities. This class is thread-safe.</summary>
internal sealed class KeyDirectory(ServiceContext context)
{
    /// <summary>Everyone knows the emulator's key, so it permits only what a client without credentials may do.</summary>
    private static readonly SharedAccessKey Emulator = new(SharedAccessKeys.EmulatorKeyName, new(SharedAccessKeys.EmulatorKey));

    private readonly Lazy<ConditionalWeakTable<BusKey, StrongBox<BusKey?>>> decrypted = new(static () => []);

    /// <summary>Gets whether the node has no keys and requires no authentication, so that a client needs no credentials.</summary>
    public bool IsOpen => !context.Options.Azure.HasKeys && !AmqpLogin.IsRequired(context);

    /// <param name="match">Returns the value of a key that the client has proved, or null.</param>
    public AccessGrant? FindInNamespace(string name, Func<SharedAccessKey, Secret?> match)
    {
        return Find() is { } key && match(key) is { } value
            ? new(
                new(IsOpen ? Caller.Anonymous : $"User:{key.Name}", PrincipalGroups.None, key.Rights),
                () => Find()?.Continues(key, value) == true,
                static _ => true)
            : null;

        SharedAccessKey? Find() => IsOpen && HasName(Emulator, name) ? Emulator : context.Options.Azure.FindKey(name);
    }

    /// <summary>Returns the users of the node's keys that a client has proved without naming them, as Event Grid's clients do.</summary>
    public IEnumerable<AdmittedUser> FindByValue(Func<SharedAccessKey, Secret?> match) =>
        from key in context.Options.Azure.ListKeys()
        where match(key) is not null
        orderby key.Name.ToUpperInvariant()
        select new AdmittedUser($"User:{key.Name}", PrincipalGroups.None, key.Rights);

    /// <param name="path">What the client wants to use; null for anything.</param>
    public async Task<List<AccessGrant>> FindInEntitiesAsync(string name, string? path, Func<SharedAccessKey, Secret?> match)
    {
        // A stranger must not be able to start the queue service.
        if (context.FindTopic(context.Options.Queues.Topic) is null)
        {
            return [];
        }

        var topology = (await context.Services.GetAsync<QueueService>(QueueService.Name, context.Stopping))!.Topology;
        var state = await topology.GetCurrentAsync();
        List<AccessGrant> grants = [];
        foreach (var queue in path is null ? state.Queues.Values : state.FindEntity(EntityPath.RootOf(path)) is { } root ? [root] : [])
        {
            if (KeyOf(queue) is { Key: var key, Owner: var owner } && match(key) is { } value)
            {
                grants.Add(new(
                    new(owner.Principal, PrincipalGroups.ParseStored(owner.Groups), key.Rights, HasEntityKey: true),
                    () => KeyOf(topology.State.Queues.GetValueOrDefault(queue.Name))?.Key.Continues(key, value) == true,
                    wanted => BusEntity.NameOf(EntityPath.RootOf(wanted)) == queue.Name));
            }
        }

        return grants;

        BusKey? KeyOf(QueueDefinition? queue) => queue?.Bus?.Keys?.FirstOrDefault(one => HasName(one.Key, name)) is { } stored
            ? Decrypt(stored)
            : null;
    }

    private static bool HasName(SharedAccessKey key, string name) => key.Name.Equals(name, StringComparison.OrdinalIgnoreCase);

    /// <summary>Caches the result, because a link checks its key for every message.</summary>
    private BusKey? Decrypt(BusKey stored) => KeyRing.KeyIdOf(stored.Key.Primary.Value) is null
        ? stored
        : decrypted.Value.GetOrAdd(stored, static (key, keys) => new(key.TryDecrypt(keys)), context.Options.Encryption.Keys).Value;
}
