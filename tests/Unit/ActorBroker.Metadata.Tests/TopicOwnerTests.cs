using ActorBroker.Model;
using ActorBroker.Model.Inventories;

namespace ActorBroker.Metadata.Tests;

public sealed class TopicOwnerTests
{
    private const string Jobs = "queue.jobs";
    private const string Sessions = "_actorbroker-mqtt-sessions";

    private static readonly ControllerOptions WithoutServices = Clusters.Options with { TopicConfigProblem = static (_, _) => null };
    private static readonly (string, string?)[] QueueSettings = [.. QueueTopicRules.Settings.Select(static one => (one.Key, one.Value))];

    private readonly TestController controller = TestController.With(2, WithoutServices with { Services = Inventory.Of(new()) });

    public TopicOwnerTests()
    {
        controller.Create(Jobs, [[1]], (TopicOwner.Setting, TopicOwner.Queue("east", "my jobs").Text));
        controller.Create(Sessions, [[1]]);
    }

    [Theory]
    [InlineData(Jobs, "actorbroker queues --delete --queue 'my jobs' --vhost east")]
    [InlineData(Sessions, "actorbroker mqtt --end-session")]
    public void A_deletion_is_rejected_with_the_owners_command(string topic, string command)
    {
        var byId = controller.Do<DeleteTopicsReply>(new DeleteTopics([new(null, controller.Image.Topics[topic].Id)]));

        Assert.Equal(MetadataError.PolicyViolation, byId.Topics[0].Verdict.Error);
        Assert.Contains(command, Delete(topic).Message);
    }

    [Theory]
    [InlineData(Jobs, "retention.ms", "1")]
    [InlineData(Jobs, "retention.bytes", null)]
    [InlineData(Jobs, "cleanup.policy", "compact")]
    [InlineData(Jobs, "remote.storage.enable", "true")]
    [InlineData(Jobs, TopicOwner.Setting, null)]
    [InlineData(Sessions, "cleanup.policy", "compact,delete")]
    public void A_harmful_setting_is_rejected(string topic, string name, string? value) =>
        Assert.Equal(MetadataError.PolicyViolation, Set(topic, name, value).Error);

    [Fact]
    public void Replacing_all_settings_and_adding_partitions_are_rejected()
    {
        var grown = controller.Do<CreatePartitionsReply>(new CreatePartitions([new(Jobs, 2, null)], ValidateOnly: false));

        Assert.Equal(MetadataError.PolicyViolation, grown.Topics[0].Verdict.Error);
        Assert.Equal(MetadataError.PolicyViolation, Set(Jobs, "flush.mode", "os", replaces: true).Error);
    }

    [Fact]
    public void Harmless_settings_and_moves_are_accepted()
    {
        Assert.True(Set(Jobs, "min.insync.replicas", "2").IsOk);
        Assert.True(Set(Jobs, "leader.replication.throttled.replicas", "*").IsOk);
        Assert.True(controller.Reassign(Jobs, 1, 2).IsOk);
    }

    [Fact]
    public void An_override_ends_with_its_topic()
    {
        Set(Sessions, TopicOwner.ProtectionSetting, "false");
        Assert.True(Delete(Sessions).IsOk);

        controller.Create(Sessions, [[1]]);

        Assert.False(Delete(Sessions).IsOk);
    }

    [Fact]
    public void The_registrys_topic_has_an_owner_but_can_be_deleted()
    {
        controller.Create("_schemas", [[1]]);

        Assert.Equal(TopicOwner.Service(Inventory.Registry), controller.Image.OwnerOf("_schemas"));
        Assert.True(Delete("_schemas").IsOk);
    }

    [Fact]
    public void A_users_topic_with_a_queues_name_and_settings_is_not_protected()
    {
        controller.Create("queue.plain", [[1]], QueueSettings);

        Assert.True(Delete("queue.plain").IsOk);
    }

    [Fact]
    public void The_topics_of_an_earlier_release_are_protected_from_the_first_request()
    {
        var earlier = TestController.With(1, WithoutServices);
        earlier.Do<CreateTopicsReply>(
            new CreateTopics([Clusters.New(Jobs, 1, 1, QueueSettings), Clusters.New(Sessions, 1, 1)], false) { RespectsOwners = false });
        controller.Succeed(earlier.Image);

        Assert.False(Delete(Sessions).IsOk);
        Assert.False(Delete(Jobs).IsOk);
        Assert.Equal("compact", controller.Image.ConfigOf(ConfigResource.Topic(Sessions))["cleanup.policy"]);
    }

    private Verdict Delete(string topic) =>
        controller.Do<DeleteTopicsReply>(new DeleteTopics([new(topic, TopicId.Zero)])).Topics[0].Verdict;

    private Verdict Set(string topic, string name, string? value, bool replaces = false)
    {
        var edit = new ConfigEdit(name, value is null ? ConfigOperation.Delete : ConfigOperation.Set, value);
        var command = new AlterConfigs([new(ConfigResource.Topic(topic), [edit], replaces)], ValidateOnly: false);
        return controller.Do<AlterConfigsReply>(command).Resources[0].Verdict;
    }
}
