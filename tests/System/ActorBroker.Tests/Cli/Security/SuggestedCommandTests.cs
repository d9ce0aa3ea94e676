using ActorBroker.Metadata;
using ActorBroker.Server.Access;

namespace ActorBroker.Tests.Cli.Security;

public sealed class SuggestedCommandTests
{
    public static TheoryData<string, string> InexactNames => new()
    {
        { "User:a", "*" }, { "User:*", "g" }, { "User:a", " payroll" }, { "User:a", "--cluster" }, { "User:a", "a\nb" },
        { "User:a", "" }, { "User:a", new string('g', 301) },
    };

    [Theory]
    [MemberData(nameof(InexactNames))]
    public void No_command_is_suggested_if_it_would_apply_to_another_name(string principal, string group) => Assert.StartsWith(
        "no command is suggested",
        AclText.CommandToAllow(
            principal, AclOperation.Read, Resource.Group(group), new AccessExplanation(false, AccessReason.NoMatchingAcl)));
}
