using ActorBroker.Model;
using ActorBroker.Model.Configs;

namespace ActorBroker.Metadata.Tests;

public sealed class BrokerModeTests
{
    private const string Maintenance = "balancing.maintenance.brokers";
    private const string Draining = "balancing.draining.brokers";

    private static readonly ControllerOptions Options =
        Clusters.Options with { IsListConfig = BrokerConfigs.IsList, BrokerConfigProblem = BrokerConfigs.DynamicProblem };

    private readonly TestController controller = new(Options);

    public BrokerModeTests()
    {
        for (var id = 1; id <= 3; id++)
        {
            Start(id, Guid.NewGuid());
        }

        controller.Create("t", [[1, 2, 3]]);
    }

    [Fact]
    public void Maintenance_outlasts_restarts_and_returns_the_leaders_when_it_ends()
    {
        Edit(Maintenance, "1");
        Assert.Equal("leader 2 isr 1,2,3", controller.Partition().Form());

        controller.Succeed();
        controller.Fence(1);
        Start(1, controller.Broker(1).LogDirs[0]);
        controller.ProposeIsr([1, 2, 3]);
        Assert.Equal(0, controller.Do<BalanceLeadersReply>(new BalanceLeaders()).Moved);
        Assert.Contains("in maintenance", controller.Elect(ElectionType.Preferred).Message);

        Edit(Maintenance, "1", ConfigOperation.Subtract);
        Assert.Equal("leader 1 isr 1,2,3", controller.Partition().Form());
        Assert.Equal([ClusterDefaults.TimestampAfterKey], controller.Image.Configs.Values.SelectMany(static settings => settings.Keys));
    }

    [Fact]
    public void A_broker_in_maintenance_leads_until_another_replica_is_in_sync()
    {
        controller.ProposeIsr([1]);
        Edit(Maintenance, "1");
        Assert.Equal("leader 1 isr 1", controller.Partition().Form());

        controller.ProposeIsr([1, 3]);
        Assert.Equal("leader 3 isr 1,3", controller.Partition().Form());
    }

    [Theory]
    [InlineData(Maintenance)]
    [InlineData(Draining)]
    public void A_broker_out_of_service_is_elected_last(string mode)
    {
        Edit(mode, "2");
        controller.Fence(1);
        Assert.Equal(3, controller.Partition().Leader.Value);

        controller.Fence(3);
        Assert.Equal(2, controller.Partition().Leader.Value);
    }

    [Fact]
    public void New_topics_use_a_broker_in_maintenance_only_as_a_necessary_follower()
    {
        Edit(Maintenance, "1");
        Create("two", 2);
        Create("three", 3);

        Assert.All(controller.Image.Topics["two"].Partitions, static one => Assert.DoesNotContain(new NodeId(1), one.Replicas));
        Assert.All(controller.Image.Topics["three"].Partitions, static one => Assert.NotEqual(1, one.Leader.Value));
    }

    [Fact]
    public void A_draining_broker_accepts_no_replicas()
    {
        Edit(Draining, "1");
        Create("two", 2);

        Assert.All(controller.Image.Topics["two"].Partitions, static one => Assert.DoesNotContain(new NodeId(1), one.Replicas));
        Assert.Contains("decommissioned", Create("three", 3).Message);
        Assert.Contains("decommissioned", controller.Reassign("two", 1, 2).Message);
        Assert.True(controller.Reassign("t", 3, 2, 1).IsOk);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_decommissioned_id_stays_empty_unless_it_returns_with_a_new_disk(bool isSameDisk)
    {
        var disk = controller.Broker(3).LogDirs[0];
        Edit(Draining, "3");
        controller.Reassign("t", 1, 2);
        controller.Do<VerdictReply>(new UnregisterBroker(new NodeId(3)));
        Assert.Empty(controller.Image.Modes.Draining);

        Start(3, isSameDisk ? disk : Guid.NewGuid());

        Assert.Equal(isSameDisk ? BrokerMode.Draining : BrokerMode.Normal, controller.Image.Modes.Of(new NodeId(3)));

        controller.Fence(3);
        controller.Do<ExpireSessionsReply>(new ExpireSessions());
        Assert.Equal(isSameDisk ? 2 : 3, controller.Image.Brokers.Count);
    }

    [Fact]
    public void Replacing_all_settings_retains_the_modes()
    {
        Edit(Maintenance, "1");
        controller.Do<AlterConfigsReply>(new AlterConfigs([new(ConfigResource.AllBrokers, [], Replace: true)], false));

        Assert.Single(controller.Image.Modes.Maintenance);
    }

    [Theory]
    [InlineData("9", "not registered")]
    [InlineData("one", "expected broker ids")]
    [InlineData("-1", "expected broker ids")]
    public void Invalid_ids_are_rejected(string id, string reason) => Assert.Contains(reason, Edit(Draining, id).Message);

    [Fact]
    public void Modes_are_rejected_while_the_cluster_has_an_older_broker() =>
        Assert.Contains("Upgrade all nodes", Edit(Maintenance, "1", at: TestController.With(2, Options)).Message);

    private void Start(int id, Guid disk)
    {
        controller.Do<BrokerRegistration>(
            new RegisterBroker(new NodeId(id), Guid.NewGuid(), [], null) { LogDirs = [disk], Features = Feature.Ranges });
        controller.Beat(id);
    }

    private Verdict Create(string topic, short factor) =>
        controller.Do<CreateTopicsReply>(new CreateTopics([Clusters.New(topic, 6, factor)], false)).Topics[0].Verdict;

    private Verdict Edit(string name, string value, ConfigOperation operation = ConfigOperation.Append, TestController? at = null) =>
        (at ?? controller)
            .Do<AlterConfigsReply>(new AlterConfigs([new(ConfigResource.AllBrokers, [new(name, operation, value)], false)], false))
            .Resources[0].Verdict;
}
