using ActorBroker.Model.Access;

namespace ActorBroker.Model.Tests.Access;

public sealed class PrincipalMappingTests
{
    private const string Alice = "CN=Alice,OU=ServiceUsers,O=Example,C=DE";
    private const string Admin = "CN=adminUser,OU=Admin,O=Unknown,L=Unknown,ST=Unknown,C=Unknown";

    /// <summary>The second, third and fourth as Kafka's documentation has them.</summary>
    [Theory]
    [InlineData("DEFAULT", Alice, Alice)]
    [InlineData("RULE:^CN=(.*?),OU=ServiceUsers.*$/$1/", Alice, "Alice")]
    [InlineData("RULE:^CN=(.*?),OU=(.*?),O=(.*?),L=(.*?),ST=(.*?),C=(.*?)$/$1@$2/L", Admin, "adminuser@admin")]
    [InlineData("RULE:^.*[Cc][Nn]=([a-zA-Z0-9.]*).*$/$1/L", Alice, "alice")]
    [InlineData("RULE:^CN=(.*?),.*$/$1/U", Alice, "ALICE")]
    [InlineData("RULE:^CN=(.*?),OU=Admin.*$/$1/ , RULE:^CN=([^,]+),.*$/u-$1/L,DEFAULT", Alice, "u-alice")]
    [InlineData("RULE:^CN=(.*?),OU=Nobody.*$/$1/,DEFAULT", Alice, Alice)]
    [InlineData("RULE:^CN=(.*?),OU=Nobody.*$/$1/", Alice, null)]
    [InlineData("RULE:CN=Alice/x/", Alice, null)]
    [InlineData("RULE:.*/one/", Alice, "one")]
    [InlineData("RULE:^CN=(.*?)\\/(.*?)$/$2\\/$1/", "CN=a/b", "b/a")]
    [InlineData("RULE:^CN=(.*)$/$1$2$10\\$1/", "CN=a", "a$2a0$1")]
    public void The_first_rule_that_fits_the_whole_name_makes_the_user(string rules, string name, string? user) => Assert.Equal(user, PrincipalMapping.Parse(rules).Apply(name));

    [Theory]
    [InlineData("", "expected at least one rule")]
    [InlineData("default", "expected DEFAULT or RULE:")]
    [InlineData("RULE:^CN=(.*)$", "found the unterminated rule")]
    [InlineData("RULE:^CN=(.*)$/$1", "found the unterminated rule")]
    [InlineData("RULE:^CN=(.*$/$1/", "is not a valid regular expression")]
    [InlineData("RULE:^CN=(.*)$/$1/X", "expected a comma before \"X\"")]
    [InlineData("DEFAULT DEFAULT", "expected a comma")]
    public void What_is_no_rule_is_explained(string rules, string problem) =>
        Assert.Contains(problem, Assert.Throws<FormatException>(() => PrincipalMapping.Parse(rules)).Message);
}
