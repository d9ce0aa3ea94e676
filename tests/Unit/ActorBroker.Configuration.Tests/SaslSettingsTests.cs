using ActorBroker.Model.Options;

namespace ActorBroker.Configuration.Tests;

public sealed class SaslSettingsTests
{
    [Fact]
    public void Users_of_PLAIN_come_from_both_notations()
    {
        var sasl = Load(
            "sasl.enabled.mechanisms=plain", "sasl.plain.users=alice:a:b",
            """plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required username="admin" password="admin-secret" user_admin="admin-secret" user_bob='b"\'ob;' user_carol=carol;""").Listeners[0].Sasl!;

        Assert.Equal(["PLAIN"], sasl.EnabledMechanisms);
        Assert.Equal([("admin", "admin-secret"), ("alice", "a:b"), ("bob", "b\"'ob;"), ("carol", "carol")], sasl.PlainUsers.Select(user => (user.Key, user.Value.Value)).Order());
    }

    [Fact]
    public void A_listener_has_users_of_its_own()
    {
        var listeners = Load(
            "listeners=IN://localhost:1,OUT://localhost:2", "listener.security.protocol.map=IN:SASL_PLAINTEXT,OUT:SASL_PLAINTEXT", "listener.name.out.sasl.enabled.mechanisms=PLAIN",
            """listener.name.out.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required user_alice="secret";""").Listeners;

        Assert.Equal([0, 1], listeners.Select(listener => listener.Sasl!.PlainUsers.Count));
        Assert.Equal([2, 1], listeners.Select(listener => listener.Sasl!.EnabledMechanisms.Count));
    }

    [Fact]
    public void A_mechanism_has_sessions_of_its_own_length()
    {
        var listeners = Load(
            "listeners=IN://localhost:1,OUT://localhost:2", "listener.security.protocol.map=IN:SASL_PLAINTEXT,OUT:SASL_PLAINTEXT", "connections.max.reauth.ms=60000",
            "listener.name.out.scram-sha-256.connections.max.reauth.ms=1000", "sasl.oauthbearer.session-max=2s").Listeners;

        Assert.Equal([60_000, 60_000], listeners.Select(listener => listener.Sasl!.SessionMaxMs));
        Assert.Equal([("OAUTHBEARER", 2_000)], listeners[0].Sasl!.SessionMaxMsByMechanism.Select(own => (own.Key, own.Value)));
        Assert.Equal([("OAUTHBEARER", 2_000), ("SCRAM-SHA-256", 1_000)], listeners[1].Sasl!.SessionMaxMsByMechanism.Select(own => (own.Key, own.Value)).Order());
    }

    [Fact]
    public void Kerberos_is_set_as_for_Kafka()
    {
        var general = Load("sasl.enabled.mechanisms=GSSAPI", "sasl.kerberos.service.name=broker", "sasl.kerberos.principal.to.local.rules=RULE:[1:$1],DEFAULT", "sasl.kerberos.keytab=/a.keytab").Listeners[0].Sasl!.Kerberos;
        var ofModule = Load(
            "sasl.enabled.mechanisms=GSSAPI",
            """listener.name.sasl_plaintext.gssapi.sasl.jaas.config=com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true storeKey=true keyTab="/b.keytab" principal="kafka/h@R";""").Listeners[0].Sasl!.Kerberos;

        Assert.Equal(("broker", "/a.keytab", null), (general.ServiceName, general.KeyTab, general.Principal));
        Assert.Equal(["RULE:[1:$1]", "DEFAULT"], general.PrincipalToLocalRules);
        Assert.Equal(("kafka", "/b.keytab", "kafka/h@R"), (ofModule.ServiceName, ofModule.KeyTab, ofModule.Principal));
        Assert.Equal(["DEFAULT"], ofModule.PrincipalToLocalRules);
    }

    [Theory]
    [InlineData("sasl.kerberos.principal.to.local.rules=RULE:x", "expected DEFAULT or RULE:")]
    [InlineData("gssapi.sasl.jaas.config=x", "expected a login module")]
    [InlineData("sasl.enabled.mechanisms=PLAIN", "is enabled but has no users")]
    [InlineData("sasl.enabled.mechanisms=OAUTHBEARER", "cannot verify tokens")]
    [InlineData("sasl.enabled.mechanisms=", "expected one or more of")]
    [InlineData("sasl.enabled.mechanisms=DIGEST-MD5", "expected one or more of")]
    [InlineData("sasl.plain.users=pa55word", "expected name:password in entry 1")]
    [InlineData("sasl.plain.users=alice:pa55word,alice:pa55word", "alice is listed twice")]
    [InlineData("""plain.sasl.jaas.config=Module required user_a="pa55word";  Module required;""", "only one module is allowed")]
    [InlineData("""plain.sasl.jaas.config=Module required user_a="pa55word""", "no closing quote")]
    [InlineData("""plain.sasl.jaas.config=Module required user_a="pa55word" """, "semicolon")]
    [InlineData("plain.sasl.jaas.config=pa55word", "expected a login module")]
    [InlineData("first-users=pa55word", "expected name:password in entry 1")]
    [InlineData("sasl.oauthbearer.jwks-url=ftp://keys", "expected a URL")]
    public void What_is_wrong_is_said(string setting, string problem) =>
        Assert.Contains(problem, Assert.Throws<OptionsException>(() => Load(setting)).Message);

    [Fact]
    public void Passwords_are_not_in_the_options_as_text()
    {
        var options = Load("first-users=admin:pa55word", "delegation.token.secret.key=pa55word", "sasl.enabled.mechanisms=PLAIN", "sasl.plain.users=alice:pa55word", "cluster.cookie=pa55word");

        Assert.Equal("pa55word", options.FirstUsers["admin"].Value);
        Assert.DoesNotContain("pa55word", $"{options} {options.DelegationTokens} {options.FirstUsers["admin"]} {options.Listeners[0].Sasl} {options.Cluster}");
    }

    [Theory]
    [InlineData("http://keys.example/jwks", 1)]
    [InlineData("https://keys.example/jwks", 0)]
    [InlineData("http://localhost/jwks", 0)]
    public void Keys_that_anybody_on_the_way_can_change_are_warned_of(string url, int warnings) => Assert.Equal(
        warnings, OptionsLoader.Load(new SettingSources { Sets = ["listeners=SASL_PLAINTEXT://localhost:9092", $"sasl.oauthbearer.jwks.endpoint.url={url}"] }).Warnings.Count(static warning => warning.Contains("use https")));

    private static BrokerOptions Load(params string[] settings) => OptionsLoader.Load(new SettingSources { Sets = ["listeners=SASL_PLAINTEXT://localhost:9092", .. settings] }).Options;
}
