using ActorBroker.Model.Options;

namespace ActorBroker.Configuration.Tests;

public sealed class AuthorizerOptionsTests
{
    [Fact]
    public void Kafkas_properties_turn_it_on()
    {
        var options = Load("authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users=User:admin;User:CN=root,O=us", "allow.everyone.if.no.acl.found=true");

        Assert.True(options.Enabled);
        Assert.Equal(["User:admin", "User:CN=root,O=us"], options.SuperUsers);
        Assert.True(options.AllowEveryoneIfNoAclFound);
    }

    [Fact]
    public void So_do_settings_of_our_own()
    {
        var options = Load("actorbroker.authorizer.type=standard", "actorbroker.authorizer.super-users=[\"User:admin\", \"User:CN=root,O=us\"]");

        Assert.True(options.Enabled);
        Assert.Equal(["User:admin", "User:CN=root,O=us"], options.SuperUsers);
    }

    [Theory]
    [InlineData("authorizer.class.name=com.example.Mine", "expected off or standard, found \"com.example.Mine\"")]
    [InlineData("super.users=admin", "expected principals such as User:admin, found \"admin\"")]
    [InlineData("actorbroker.audit.topic=__consumer_offsets", "is invalid or reserved. Choose another name for the audit topic")]
    public void What_cannot_be_is_refused_at_the_start(string setting, string problem) =>
        Assert.Contains(problem, Assert.Throws<OptionsException>(() => Load(setting)).Message, StringComparison.Ordinal);

    private static AuthorizerOptions Load(params string[] settings) => OptionsLoader.Load(new SettingSources { Sets = settings }).Options.Authorizer;
}
