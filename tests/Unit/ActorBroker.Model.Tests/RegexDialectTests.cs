using System.Text.RegularExpressions;
using ActorBroker.Model.Access;
using ActorBroker.Model.Configs;
using ActorBroker.Model.Patterns;

namespace ActorBroker.Model.Tests;

public sealed class RegexDialectTests
{
    [Theory]
    [InlineData(@"\w+", "svc_1", "\u0430dmin")]
    [InlineData(@"[\w.@-]+", "a-b@c.d", "\u00e9")]
    [InlineData(@"[\w-.]+", "a-.", ",")]
    [InlineData(@"[^\W\d]", "a", "1")]
    [InlineData(@"\W", "\u00e9", "a")]
    [InlineData(@"\d{2,}", "123", "\u0661\u0662")]
    [InlineData(@"\s", " ", "\u00a0")]
    [InlineData(@"\h\R", "\u00a0\r\n", "\n\n")]
    [InlineData(@".", "a", "\r")]
    [InlineData(@"(?s).", "\n", "ab")]
    [InlineData(@"(?i)kafka", "KAFKA", "\u212aafka")]
    [InlineData(@"(?i)[^k]", "\u212a", "K")]
    [InlineData(@"(?i:é)a", "\u00e9a", "\u00c9a")]
    [InlineData(@"((?i)a)a", "Aa", "AA")]
    [InlineData(@"(?iu)é[^a]", "\u00c9b", "\u00c9A")]
    [InlineData(@"(?U)\w", "\u00e9", "-")]
    [InlineData(@"\p{Alpha}\p{Punct}", "a$", "\u00e9$")]
    [InlineData(@"\pL\p{IsLu}\P{L}", "\u00e9\u00c91", "\u00e9\u00e91")]
    [InlineData(@"\Qa.b\E+", "a.bb", "axb")]
    [InlineData(@"[a-z&&[^aeiou]]", "b", "e")]
    [InlineData(@"[a-c[x-z]]", "y", "y]")]
    [InlineData(@"[]a]", "]", "b")]
    [InlineData(@"a++b|c*+c", "aab", "cc")]
    [InlineData(@"(?<x>a)(b)\2\k<x>", "abba", "abaa")]
    [InlineData(@"\_\x41\x{42}\0103", "_ABC", "_")]
    [InlineData(@"(?x) a b # c", "ab", "a b")]
    [InlineData(@"[\s\S]", "\n", "ab")]
    public void Java_patterns_match_as_in_Java(string pattern, string matching, string other) =>
        Check(RegexDialect.FromJava(pattern), matching, other);

    [Theory]
    [InlineData(@"\w\d", "a1", "\u00e91")]
    [InlineData(@"[[:alpha:]][[:^digit:]]", "a-", "\u00e9-")]
    [InlineData(@"(?P<n>\Q.\E)", ".", "a")]
    [InlineData(@"(?i)é", "\u00c9", "e")]
    [InlineData(@"[a&&b[]", "&", "c")]
    [InlineData(@"\s.", " \r", "\u000ba")]
    public void Re2_patterns_match_as_in_Re2(string pattern, string matching, string other) =>
        Check(RegexDialect.FromRe2(pattern), matching, other);

    [Theory]
    [InlineData("a)|(b")]
    [InlineData("[a")]
    [InlineData("[a&&")]
    [InlineData("[z-a]")]
    [InlineData("(?")]
    [InlineData(@"a\")]
    [InlineData(@"\p{Unknown}")]
    public void Invalid_patterns_are_rejected(string pattern) => Assert.ThrowsAny<ArgumentException>(() => RegexDialect.FromJava(pattern));

    [Theory]
    [InlineData("[")]
    [InlineData(@"\pL")]
    [InlineData(@"[\pL&&a]")]
    public void Oversized_patterns_are_rejected(string part) => Assert.Contains(
        "too large", Assert.Throws<ArgumentException>(() => RegexDialect.FromJava(string.Concat(Enumerable.Repeat(part, 10_000)))).Message);

    [Fact]
    public void Rules_and_selectors_use_the_Java_dialect()
    {
        var mapping = PrincipalMapping.Parse(@"RULE:^CN=(?<user>\w+),OU=(\w+)$/$1.$2.${user}/");
        Assert.Equal(("ann.ops.ann", null), (mapping.Apply("CN=ann,OU=ops"), mapping.Apply("CN=änn,OU=ops")));
        Assert.Null(KerberosRules.Parse([@"RULE:[1:$1](\w+)"]).Apply("änn@REALM", null));
        Assert.Equal("_nn", KerberosRules.Parse([@"RULE:[1:$1]s/\W/_/"]).Apply("änn@REALM", null));
        Assert.False(ClientMatch.Parse([@"client_id=\w+"], out _)!.Matches(static _ => "änn"));
    }

    private static void Check(string translated, string matching, string other)
    {
        var regex = new Regex($@"\A(?:{translated})\z", RegexOptions.CultureInvariant);
        Assert.Matches(regex, matching);
        Assert.DoesNotMatch(regex, other);
    }
}
