using ActorBroker.Metadata;
using ActorBroker.Mirroring.Following;
using ActorBroker.Model;

namespace ActorBroker.Mirroring.Tests.Following;

public sealed class MirrorAclPlannerTests
{
    private static readonly ClusterLink Link = new(Guid.AllBitsSet, "east", new("source.invalid:9092", ".*") { Groups = "app-.*" }, "id");

    [Theory]
    [InlineData("Allow Topic orders, Allow Topic payroll, Allow Topic absent", "Allow Topic orders")]
    [InlineData("Allow Topic ord+", "Allow Topic ord+")]
    [InlineData("Allow Topic *", "Allow Topic orders")]
    [InlineData("Allow Topic ord+, Deny Topic *", "Deny Topic orders, Allow Topic ord+")]
    [InlineData("Allow Topic ord+, Deny Topic ordnance, Deny Topic absent", "Deny Topic ordnance, Allow Topic ord+")]
    [InlineData("Allow Group app-1, Allow Group web, Allow Group *, Deny Group a+", "Deny Group a+, Allow Group app-1")]
    [InlineData("Allow Topic orders, Allow TransactionalId tx+", "Allow Topic orders, Allow TransactionalId tx+")]
    [InlineData("Allow Cluster kafka-cluster, Allow TransactionalId tx+", "")]
    public void Only_acls_for_what_the_link_mirrors_are_copied(string source, string copied) =>
        Assert.Equal(Parse(copied), Plan(Image("orders"), Link, source).Create.Select(entry => entry.Acl));

    [Fact]
    public void A_reversed_topic_gets_the_acls_of_its_source_rather_than_its_namesake() => Assert.Equal(
        Parse("Deny Topic sales"), Plan(Image("sales"), Link, "Allow Topic sales, Deny Topic ord+").Create.Select(entry => entry.Acl));

    [Fact]
    public void A_link_with_a_prefix_copies_topic_acls_under_it()
    {
        var link = Link with { Settings = Link.Settings with { Prefix = "east." } };

        var (create, _) = Plan(Image("east.orders"), link, "Allow Topic *, Deny Topic orders, Allow Group app-1");

        Assert.Equal(Parse("Deny Topic east.orders, Allow Topic east.+"), create.Select(entry => entry.Acl));
    }

    [Theory]
    [InlineData(false, "Allow Topic orders")]
    [InlineData(true, "")]
    public void A_stored_copy_is_recognized_by_its_id_and_revoked_until_the_switch(bool isSwitched, string deleted)
    {
        var image = Image("orders", isSwitched ? MirrorState.Stopped : MirrorState.Mirroring)
            .Apply(new AclCreated(new Guid("af946791-a957-d6f0-daef-d0907982a9ae"), Parse("Allow Topic orders")[0]))
            .Apply(new AclCreated(Guid.NewGuid(), Parse("Deny Topic orders")[0]));

        Assert.Equal(Parse(deleted), Plan(image, Link, "").Delete);
    }

    [Theory]
    [InlineData(false, 4)]
    [InlineData(true, 0)]
    public void A_client_that_has_moved_keeps_its_acls_when_the_source_locks_it_out(bool isSwitched, int deleted)
    {
        var source = "Allow Topic orders, Allow TransactionalId tx+, Deny TransactionalId tx1, Allow Group app-1";
        var image = Plan(Image("orders"), Link, source).Create.Aggregate(
            Image("orders", isSwitched ? MirrorState.Stopped : MirrorState.Mirroring),
            (before, copy) => before.Apply(new AclCreated(copy.Id, copy.Acl)));

        Assert.Equal(deleted, Plan(image, Link, "").Delete.Length);
    }

    [Theory]
    [InlineData("Allow Topic *, Allow Topic _actorbroker+", "Allow Topic _actorbroker+")]
    [InlineData("Deny Topic *", "Deny Topic _actorbroker-connect-configs")]
    [InlineData("Allow Topic _actorbroker-connect-configs", "Allow Topic _actorbroker-connect-configs")]
    public void A_pattern_does_not_become_a_grant_on_the_secrets_of_connectors(string source, string copied)
    {
        var (id, name) = (TopicId.NewRandom(), "_actorbroker-connect-configs");
        var image = ClusterImage.Empty.Apply(new TopicCreated(TopicId.NewRandom(), "payroll")).Apply(new TopicCreated(id, name))
            .Apply(new MirrorTopicSet(id, Link.Id, name, TopicId.Zero, MirrorState.Mirroring, IsFailover: false));

        Assert.Equal(Parse(copied), Plan(image, Link, source).Create.Select(entry => entry.Acl));
    }

    [Theory]
    [InlineData("Allow Topic exchange.orders, Allow Topic queue.amq.gen-+", "Allow Topic exchange.orders, Allow Topic queue.amq.gen-+")]
    [InlineData("Allow Topic *, Allow Topic absent", "")]
    public void A_link_that_carries_queues_copies_their_permissions_but_grants_no_delay_topic(string source, string copied)
    {
        var image = ((string[])["_actorbroker-queues", "_actorbroker-queues-delay-5"])
            .Select(static name => (Id: TopicId.NewRandom(), Name: name))
            .Aggregate(
                ClusterImage.Empty.Apply(new TopicCreated(TopicId.NewRandom(), "payroll")),
                static (before, topic) => before.Apply(new TopicCreated(topic.Id, topic.Name))
                    .Apply(new MirrorTopicSet(topic.Id, Link.Id, topic.Name, TopicId.Zero, MirrorState.Mirroring, IsFailover: false)));

        Assert.Equal(Parse(copied), Plan(image, Link, source).Create.Select(entry => entry.Acl));
    }

    private static (NewAcl[] Create, Acl[] Delete) Plan(ClusterImage image, ClusterLink link, string source) =>
        new MirrorAclPlanner(image, link, new LinkScope(link.Settings, new())).Plan(Parse(source));

    private static ClusterImage Image(string mirror, MirrorState state = MirrorState.Mirroring)
    {
        var id = TopicId.NewRandom();
        return ClusterImage.Empty.Apply(new TopicCreated(TopicId.NewRandom(), "payroll")).Apply(new TopicCreated(id, mirror))
            .Apply(new MirrorTopicSet(id, Link.Id, "orders", TopicId.Zero, state, IsFailover: false));
    }

    /// <summary>A name that ends in + is a prefix.</summary>
    private static Acl[] Parse(string acls) =>
    [
        .. acls.Split(", ", StringSplitOptions.RemoveEmptyEntries).Select(acl => acl.Split(' ')).Select(words => new Acl(
            Enum.Parse<ResourceType>(words[1]), words[2].TrimEnd('+'),
            words[2].EndsWith('+') ? AclPatternType.Prefixed : AclPatternType.Literal, "User:ann", "*", AclOperation.All,
            Enum.Parse<AclPermission>(words[0]))),
    ];
}
