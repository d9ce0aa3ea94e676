using ActorBroker.Model;
using ActorBroker.Model.Options;

namespace ActorBroker.Metadata.Tests;

public sealed class LiveOptionsTests
{
    private const string Rate = "max.connections";
    private static readonly ConfigResource Self = ConfigResource.Broker(new NodeId(1));

    private readonly BrokerOptions started = new() { Limits = new LimitOptions { MaxConnections = 5 } };
    private readonly ClusterState cluster = new("c", ClusterImage.Empty);

    [Fact]
    public void What_is_set_for_the_node_counts_before_what_is_set_for_all_and_both_before_its_files()
    {
        var live = new LiveOptions(started, cluster);
        var seen = new List<int> { live.Current.Limits.MaxConnections };

        foreach (var change in new ConfigChanged[] { new(ConfigResource.AllBrokers, Rate, "6"), new(Self, Rate, "7"), new(ConfigResource.AllBrokers, Rate, null), new(Self, Rate, null) })
        {
            cluster.Image = cluster.Image.Apply(change);
            seen.Add(live.Current.Limits.MaxConnections);
        }

        Assert.Equal([5, 6, 7, 7, 5], seen);
        Assert.Same(started, live.Current);
    }

    [Fact]
    public void Settings_of_topics_and_other_nodes_make_no_new_options()
    {
        var live = new LiveOptions(started, cluster);
        cluster.Image = cluster.Image.Apply(new ConfigChanged(Self, Rate, "7"));
        var (before, heard) = (live.Current, 0);
        live.Follow(_ => heard++);

        cluster.Image = cluster.Image.Apply(new ConfigChanged(ConfigResource.Topic("t"), "retention.ms", "7"));
        cluster.Image = cluster.Image.Apply(new ConfigChanged(ConfigResource.Broker(new NodeId(2)), Rate, "8"));

        Assert.Same(before, live.Current);
        Assert.Equal(1, heard);
    }

    [Fact]
    public void Who_follows_hears_of_each_change()
    {
        var heard = new List<int>();
        new LiveOptions(started, cluster).Follow(options => heard.Add(options.Limits.MaxConnections));

        cluster.Image = cluster.Image.Apply(new ConfigChanged(Self, Rate, "7"));
        cluster.Image = cluster.Image.Apply(new ConfigChanged(Self, Rate, null));

        Assert.Equal([5, 7, 5], heard);
    }
}
