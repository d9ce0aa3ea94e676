using ActorBroker.Cli.Support;

namespace ActorBroker.Tests.Cli;

public sealed class RedactionTests
{
    [Fact]
    public void Secrets_do_not_leave_settings()
    {
        const string Text = """"
            cluster.cookie = abc
            node.id=1
            listener.name.SSL.ssl.keystore.password=hush
            sasl.jaas.config=org.x required username="a" password="b";
            first-users {
              alice = hush
              nested { bob = hush }
            }
            tls { key = """
            -----BEGIN PRIVATE KEY-----
            hush
            -----END PRIVATE KEY-----
            """ }
            log-level = info
            """";

        var clean = Redaction.Apply(Text);

        Assert.Equal(
            "cluster.cookie = (hidden)\nnode.id=1\nlistener.name.SSL.ssl.keystore.password= (hidden)\nsasl.jaas.config= (hidden)\nfirst-users { (hidden)\ntls { key = (hidden)\nlog-level = info", clean);
    }

    [Theory]
    [InlineData("actorbroker { cluster { cookie = hush } }")]
    [InlineData("first-users\n{\n  alice = hush\n}")]
    [InlineData("cluster.cookie =\n\n  hush")]
    [InlineData("sasl.jaas.config=org.x required \\\n  user_alice=\"hush\";")]
    [InlineData("otlp.headers = [\"Authorization=hush\"]")]
    [InlineData("console.schema-registry = \"http://alice:hush@registry\"")]
    [InlineData("tiering.azure.endpoint = \"https://account?sig=hush\"")]
    [InlineData("akka.persistence.journal.sql.connection-string = \"Pwd=hush\"")]
    [InlineData("sasl.plain.users += \"eve:hush\"")]
    [InlineData("ssl.truststore.password hush")]
    [InlineData("connect.defaults = [\"producer.ssl.key.password=hush\"]")]
    [InlineData("certificate.pasword = hush")]
    public void Secrets_do_not_leave_settings_in_any_layout(string text) =>
        Assert.DoesNotContain("hush", Redaction.Apply(text), StringComparison.Ordinal);

    [Theory]
    [InlineData("azure.keys.app = hush")]
    [InlineData("azure {\n  keys {\n    app = hush\n  }\n}")]
    [InlineData("azure { keys.app = hush }")]
    public void Shared_access_keys_do_not_leave_settings(string text) =>
        Assert.DoesNotContain("hush", Redaction.Apply(text), StringComparison.Ordinal);
}
