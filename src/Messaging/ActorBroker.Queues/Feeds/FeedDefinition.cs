using System.Text;
using ActorBroker.Model.Options;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Queues.Feeds;

/// <summary>
/// Identifies the bindings from a topic's exchange to one destination. They share a reader, so a record arrives only
/// once.
/// </summary>
internal sealed record FeedDefinition(EntityName Source, string Destination, bool IsToQueue)
{
    public string Topic => Exchanges.TopicOf(Source.Name)!;

    public EntityName Target => Source with { Name = Destination };

    public string Description => $"feed from topic {Topic} to {(IsToQueue ? Target.AsQueue : Target.AsExchange)}";

    /// <summary>Returns the feeds of all virtual hosts with their bindings.</summary>
    public static ILookup<FeedDefinition, BindingDefinition> ListAll(TopologyState state) => state.BindingsBySource
        .Where(static entry => Exchanges.TopicOf(entry.Key.Name) is not null).SelectMany(static entry => entry.Value.All).ToLookup(Of);

    public static FeedDefinition Of(BindingDefinition binding) => new(binding.Source, binding.Destination, binding.IsToQueue);

    public bool Includes(BindingDefinition binding) =>
        binding.Source == Source && binding.Destination == Destination && binding.IsToQueue == IsToQueue;

    /// <summary>Returns the id of the group that stores the feed's positions. Ids are stored, so the derivation must not change.</summary>
    public string GroupId(QueueServiceOptions options) => options.FeedGroupPrefix + ResourceNames.Digest(
        Encoding.UTF8.GetBytes(string.Join('\0', Source.VirtualHost, Source.Name, IsToQueue ? "q" : "e", Destination)), length: 24);
}
