using ActorBroker.Model.Security;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Queues.Coordination;

/// <summary>Lists the keys of Service Bus entities, and stores them again under the cluster's encryption key.</summary>
internal sealed class EntitySecrets(TopologyStore store)
{
    /// <inheritdoc cref="ISecretHolder.ListSecrets"/>
    public IEnumerable<StoredSecrets>? List() => store.State.Term == default ? null : StoredSecrets.Of(
        "the keys of Service Bus entities",
        store.Topic.Name,
        from queue in store.State.Queues.Values
        from key in queue.Bus?.Keys ?? []
        select (queue.Bus!.Path, KeyRing.KeyIdOf(key.Key.Primary.Value)));

    public async Task RenewAsync(KeyRing encryption)
    {
        foreach (var queue in store.State.Queues.Values)
        {
            if (queue.Bus is not { Keys: { } keys } entity)
            {
                continue;
            }

            var renewed = keys.Select(key => key.MapSecrets(encryption.Renew)).ToList();
            if (!renewed.SequenceEqual(keys))
            {
                var updated = queue with { Bus = entity with { Keys = renewed, Revision = Guid.NewGuid() } };
                await store.ChangeAsync(new(updated) { Replaces = entity.Revision }).ConfigureAwait(false);
            }
        }
    }
}
