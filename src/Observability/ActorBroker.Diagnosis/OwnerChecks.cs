using ActorBroker.Client;
using ActorBroker.Model.Inventories;

namespace ActorBroker.Diagnosis;

/// <summary>Reports topics whose protection an operator has lifted.</summary>
internal static class OwnerChecks
{
    public static async Task<IEnumerable<Finding>> RunAsync(
        KafkaAdmin admin, IReadOnlyList<TopicDescription> topics, CancellationToken cancellation) =>
        from topic in await TopicOwnership.ReadAsync(admin, topics.Select(static topic => topic.Name), cancellation)
        where topic.Value is { IsProtected: false, Owner.NeedsProtection: true }
        select Finding.Warning(
            $"topic {topic.Key} stores {topic.Value.Owner.Description}, but its protection is off",
            $"Run actorbroker configs alter -t {topic.Key} --delete-config {TopicOwner.ProtectionSetting} to restore it")
            with
        { Topic = topic.Key };
}
