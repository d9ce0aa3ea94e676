using ActorBroker.Model.Access;

namespace ActorBroker.Model.Tests.Access;

public sealed class KerberosRulesTests
{
    /// <summary>Names as Kafka 4.3 makes them in the realm R, but for those that would be empty.</summary>
    [Theory]
    [InlineData("DEFAULT", "alice@R", "alice")]
    [InlineData("DEFAULT", "alice/host@R", "alice")]
    [InlineData("DEFAULT", "alice@X", null)]
    [InlineData("DEFAULT", "a/b/c@R", null)]
    [InlineData("DEFAULT", "@R", null)]
    [InlineData("DEFAULT", "alice@", null)]
    [InlineData("RULE:[1:$1]", "alice@X", "alice")]
    [InlineData("RULE:[1:$1@$0](.*@X)s/@.*//", "alice@X", "alice")]
    [InlineData("RULE:[1:$1@$0](.*@X)s/@.*//", "alice@Y", null)]
    [InlineData("RULE:[2:$1](kafka)", "kafka/h@X", "kafka")]
    [InlineData("RULE:[2:$1.$2]/L", "Kafka/H@X", "kafka.h")]
    [InlineData("RULE:[1:$1]/U", "alice@X", "ALICE")]
    [InlineData("RULE:[1:$1]L", "BOB@X", "bob")]
    [InlineData("RULE:[1:$1@$0]", "alice@X", null)]
    [InlineData("RULE:[1:$1@$0],DEFAULT", "alice@R", null)]
    [InlineData("RULE:[1:$1]s/a/b/", "banana@X", "bbnana")]
    [InlineData("RULE:[1:$1]s/a/b/g", "banana@X", "bbnbnb")]
    [InlineData("RULE:[1:$1]s/a/b/g/U", "banana@X", "BBNBNB")]
    [InlineData("RULE:[1:$1]s/(a)(n)/$2$1/", "banana@X", "bnaana")]
    [InlineData("RULE:[2:$1],DEFAULT", "alice@R", "alice")]
    [InlineData("RULE:[1:$1](a.*),RULE:[1:x$1]", "bob@X", "xbob")]
    [InlineData("RULE:[1:$1](ali)", "alice@X", null)]
    [InlineData("RULE:[0:x]", "a@X", null)]
    [InlineData("RULE:[2:$1/$2]s/[^a].*//", "a/b@X", "a")]
    [InlineData("RULE:[1:$1@$0](.*@X)s/@X///L", "ALICE@X", "alice")]
    [InlineData("RULE:[1:$1@$0](.*@X)s/@X//L", "ALICE@X", "alice")]
    [InlineData("RULE:[1:$1]s/a//", "a@X", null)]
    [InlineData("DEFAULT", @"alice\@R@X", null)]
    [InlineData("DEFAULT", @"alice\/x@R", null)]
    public void The_first_rule_that_fits_makes_the_user(string rules, string principal, string? user) => Assert.Equal(user, KerberosRules.Parse(rules.Split(',')).Apply(principal, "R"));

    [Fact]
    public void A_machine_without_a_realm_has_no_principals_of_its_own() => Assert.Null(KerberosRules.Parse(["DEFAULT"]).Apply("alice@R", null));

    [Theory]
    [InlineData("", "expected DEFAULT or RULE:")]
    [InlineData("DEFAULTx", "expected DEFAULT or RULE:")]
    [InlineData("RULE:[1:a", "expected DEFAULT or RULE:")]
    [InlineData("RULE:[n:$1]", "expected DEFAULT or RULE:")]
    [InlineData("RULE:[:x]", "expected DEFAULT or RULE:")]
    [InlineData("RULE:[1:$1]/x", "expected DEFAULT or RULE:")]
    [InlineData("RULE:[1:$1](b(o)b)", "expected DEFAULT or RULE:")]
    [InlineData("RULE:[1:$2]", "$0 for the realm and $1 to $1")]
    [InlineData("RULE:[1:$$1]", "$0 for the realm and $1 to $1")]
    [InlineData("RULE:[1:$1](*)", "an invalid regular expression")]
    public void What_is_no_rule_is_explained(string rule, string problem) =>
        Assert.Contains(problem, Assert.Throws<FormatException>(() => KerberosRules.Parse([rule])).Message);

    [Fact]
    public void There_has_to_be_a_rule() => Assert.Throws<FormatException>(() => KerberosRules.Parse([]));
}
