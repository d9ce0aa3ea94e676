using ActorBroker.Model.Security;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Queues.Coordination;

/// <summary>
/// Lists the keys of Service Bus entities and the secrets of webhooks, and stores them again under the cluster's encryption key.
/// </summary>
internal sealed class EntitySecrets(TopologyStore store)
{
    /// <inheritdoc cref="ISecretHolder.ListSecrets"/>
    public IEnumerable<StoredSecrets>? List() => store.State.Term == default ? null : StoredSecrets.Of(
        "the keys of Service Bus entities",
        store.Topic.Name,
        from queue in store.State.Queues.Values
        from key in queue.Bus?.Keys ?? []
        select (queue.Bus!.Path, KeyRing.KeyIdOf(key.Key.Primary.Value))).Concat(StoredSecrets.Of(
        "the secrets of Event Grid webhooks",
        store.Topic.Name,
        from queue in store.State.Queues.Values
        from secret in queue.Bus?.Grid?.Secrets ?? []
        select (queue.Bus!.Path, KeyRing.KeyIdOf(secret.Value))));

    public async Task RenewAsync(KeyRing encryption)
    {
        foreach (var queue in store.State.Queues.Values)
        {
            if (queue.Bus is not ({ Keys: not null } or { Grid: not null }))
            {
                continue;
            }

            var entity = queue.Bus;
            var keys = entity.Keys?.Select(key => key.MapSecrets(encryption.Renew)).ToList();
            var grid = entity.Grid?.MapSecrets(encryption.Renew);
            if (keys?.SequenceEqual(entity.Keys!) == false || grid?.Secrets.SequenceEqual(entity.Grid!.Secrets) == false)
            {
                var updated = queue with { Bus = entity with { Keys = keys, Grid = grid, Revision = Guid.NewGuid() } };
                await store.ChangeAsync(new(updated) { Replaces = entity.Revision }).ConfigureAwait(false);
            }
        }
    }
}
