using ActorBroker.Coordination.ModernGroups;
using ActorBroker.Model;

namespace ActorBroker.Coordination.Tests.ConsumerGroups;

/// <summary>Topics that come and go as a test wants.</summary>
internal sealed class TestCatalog : ITopicCatalog
{
    private readonly Dictionary<string, CatalogTopic> topics = [];

    public long Version { get; private set; } = 1;

    public long NamesVersion { get; private set; } = 1;

    public IEnumerable<string> Names => topics.Keys;

    public CatalogTopic? Find(string name) => topics.GetValueOrDefault(name);

    public CatalogTopic? Find(TopicId id) => topics.Values.FirstOrDefault(topic => topic.Id == id);

    public long HashOf(IEnumerable<CatalogTopic> topics) => topics.Aggregate(0L, static (hash, topic) => (hash * 31) + HashCode.Combine(topic.Id, topic.PartitionCount));

    public void Set(string name, int partitions)
    {
        Version++;
        NamesVersion = topics.ContainsKey(name) ? NamesVersion : Version;
        topics[name] = new CatalogTopic(Find(name)?.Id ?? TopicId.NewRandom(), name, partitions);
    }

    public void Delete(string name)
    {
        NamesVersion = ++Version;
        topics.Remove(name);
    }
}
