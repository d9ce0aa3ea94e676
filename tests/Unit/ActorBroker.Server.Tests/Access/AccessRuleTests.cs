using ActorBroker.Metadata;
using ActorBroker.Server.Access;

namespace ActorBroker.Server.Tests.Access;

/// <summary>The rows of acl.tsv that are about no API: numbers and sets by which clients and servers understand each other, and the names of the tests of the rules.</summary>
public sealed class AccessRuleTests
{
    /// <summary>Rules that other tests try, and those that have no meaning here.</summary>
    private static readonly Dictionary<string, string> Tried = new()
    {
        ["no authorizer"] = nameof(AclRequestTests.Without_an_authorizer_there_are_no_ACLs),
        ["super.users"] = nameof(StandardAuthorizerTests.Super_users_may_do_what_is_denied),
        ["order"] = nameof(StandardAuthorizerTests.What_the_ACLs_say_is_so),
        ["allow.everyone.if.no.acl.found"] = nameof(StandardAuthorizerTests.Everybody_may_use_what_no_ACL_is_about_where_that_is_set),
        ["resource match"] = nameof(StandardAuthorizerTests.What_the_ACLs_say_is_so),
        ["principal match"] = nameof(StandardAuthorizerTests.What_the_ACLs_say_is_so),
        ["host match"] = nameof(StandardAuthorizerTests.A_host_is_an_address_or_a_range),
        ["operation match"] = nameof(StandardAuthorizerTests.What_the_ACLs_say_is_so),
        ["implied DESCRIBE"] = nameof(StandardAuthorizerTests.What_the_ACLs_say_is_so),
        ["implied DESCRIBE_CONFIGS"] = nameof(StandardAuthorizerTests.What_the_ACLs_say_is_so),
        ["authorizeByResourceType"] = nameof(StandardAuthorizerTests.A_right_on_any_resource_is_one_that_is_not_denied_as_a_whole),
        ["early start"] = "a node listens only when it has the metadata",
        ["forwarding"] = "the node that a client asks decides, by the client's own principal and address",
        ["cluster-level failure"] = nameof(RefusalTests.Who_has_no_rights_is_told_so_and_nothing_else),
        ["authorized-operations bit field"] = nameof(RefusalTests.Who_asks_for_all_topics_is_shown_those_that_they_may_describe),
    };

    private static readonly IEnumerable<AccessRow> Rules = AccessRow.All.Where(static row => row.Api is null);

    [Fact]
    public void Every_rule_is_tried()
    {
        var numbers = Rules.Select(static row => row.Name).Where(static name => name.StartsWith("supported ops ", StringComparison.Ordinal) || name.EndsWith(" codes", StringComparison.Ordinal));

        Assert.Equal(Rules.Select(static row => row.Name).Order(), Tried.Keys.Concat(numbers).Order());
    }

    [Theory]
    [InlineData("operation codes", typeof(AclOperation))]
    [InlineData("resource type codes", typeof(ResourceType))]
    [InlineData("pattern type codes", typeof(AclPatternType))]
    [InlineData("permission type codes", typeof(AclPermission))]
    public void Numbers_are_Kafkas(string rule, Type type) => Assert.Equal(
        Rules.Single(row => row.Name == rule).Notes.Split(' ').Where(static code => code != "UNKNOWN=0"),
        Enum.GetValues(type).Cast<object>().Select(static value => $"{Kafkas(value)}={Convert.ToInt32(value)}"));

    [Theory]
    [InlineData(ResourceType.Topic)]
    [InlineData(ResourceType.Group)]
    [InlineData(ResourceType.Cluster)]
    [InlineData(ResourceType.TransactionalId)]
    [InlineData(ResourceType.DelegationToken)]
    [InlineData(ResourceType.User)]
    public void A_type_of_resource_has_Kafkas_operations(ResourceType type) => Assert.Equal(
        Rules.Single(row => row.Name == $"supported ops {Kafkas(type)}").Notes.Split(' ').Order(StringComparer.Ordinal),
        Resource.OperationsOf(type).Select(static operation => Kafkas(operation)).Order(StringComparer.Ordinal));

    private static string Kafkas(object value) =>
        string.Concat(value.ToString()!.Select(static (c, index) => index > 0 && char.IsUpper(c) ? $"_{c}" : $"{char.ToUpperInvariant(c)}"));
}
