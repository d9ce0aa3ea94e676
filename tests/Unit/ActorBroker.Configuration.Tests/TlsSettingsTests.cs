using ActorBroker.Model.Options;

namespace ActorBroker.Configuration.Tests;

public sealed class TlsSettingsTests
{
    private static readonly string[] TwoListeners =
        ["listeners=INSIDE://:9092,OUT_SIDE://:9093", "listener.security.protocol.map=INSIDE:SSL,OUT_SIDE:SASL_SSL", "ssl.keystore.location=/all.p12", "ssl.keystore.password=p", "ssl.truststore.location=/roots.pem"];

    [Theory]
    [InlineData("listener.name.out_side.ssl.keystore.location=/own.p12")]
    [InlineData("listener.out_side.tls.keystore.location=/own.p12")]
    [InlineData("actorbroker.listener.OUT_SIDE.tls.keystore.location=/own.p12")]
    public void A_listener_has_its_own_value_and_the_common_ones_for_the_rest(string setting)
    {
        var listeners = Load([.. TwoListeners, setting]).Options.Listeners;

        Assert.Equal(["/all.p12", "/own.p12"], listeners.Select(listener => listener.Tls!.KeyStore.Location));
        Assert.Equal(["p", "p"], listeners.Select(listener => listener.Tls!.KeyStore.Password));
    }

    [Fact]
    public void The_environment_reaches_single_listeners()
    {
        var sources = new SettingSources { Sets = TwoListeners, Environment = new Dictionary<string, string> { ["ACTORBROKER__LISTENER__OUT_SIDE__TLS__PROTOCOLS"] = "TLSv1.3" } };

        Assert.Equal([2, 1], OptionsLoader.Load(sources).Options.Listeners.Select(listener => listener.Tls!.Protocols.Count));
    }

    [Fact]
    public void Where_clients_log_in_certificates_are_asked_for_only_by_the_listeners_own_setting()
    {
        Assert.Equal([ClientAuthentication.Required, ClientAuthentication.None], Authentication("ssl.client.auth=required"));
        Assert.Equal([ClientAuthentication.None, ClientAuthentication.Requested], Authentication("listener.name.out_side.ssl.client.auth=requested"));

        static IEnumerable<ClientAuthentication> Authentication(string setting) => Load([.. TwoListeners, setting]).Options.Listeners.Select(listener => listener.Tls!.ClientAuthentication);
    }

    [Fact]
    public void A_properties_file_of_kafkas_needs_no_change()
    {
        var directory = Scratch.Create("settings");
        var file = Path.Combine(directory.FullName, "server.properties");
        File.WriteAllText(file, """
            listeners=INTERNAL://:9092,CLIENTS://:9093,CONTROLLER://:9094
            controller.listener.names=CONTROLLER
            listener.security.protocol.map=INTERNAL:PLAINTEXT,CLIENTS:SSL,CONTROLLER:SSL
            ssl.keystore.type=PEM
            ssl.keystore.location=/all.pem
            listener.name.clients.ssl.truststore.type=PKCS12
            listener.name.clients.ssl.truststore.location=/roots.p12
            listener.name.clients.ssl.client.auth=required
            listener.name.controller.ssl.client.auth=none
            ssl.principal.mapping.rules=RULE:^CN=(.*?),OU=ServiceUsers.*$/$1/,DEFAULT
            """);

        var loaded = OptionsLoader.Load(new SettingSources { PropertiesFile = file });
        directory.Delete(recursive: true);

        Assert.Empty(loaded.Warnings);
        Assert.Equal([SecurityProtocol.Plaintext, SecurityProtocol.Ssl], loaded.Options.Listeners.Select(listener => listener.Protocol));
        Assert.Null(loaded.Options.Listeners[0].Tls);
        var tls = loaded.Options.Listeners[1].Tls!;
        Assert.Equal(("/all.pem", "/roots.p12", ClientAuthentication.Required), (tls.KeyStore.Location, tls.TrustStore.Location, tls.ClientAuthentication));
        Assert.Equal("RULE:^CN=(.*?),OU=ServiceUsers.*$/$1/,DEFAULT", tls.PrincipalMappingRules);
    }

    [Theory]
    [InlineData("ssl.keystore.location=", "actorbroker.tls.keystore.location: the listener INSIDE needs a key and a certificate")]
    [InlineData("ssl.keystore.key=/key.pem", "actorbroker.tls.keystore.location: set either this file, or")]
    [InlineData("ssl.client.auth=maybe", "actorbroker.tls.client-auth: expected none, requested or required, found \"maybe\".")]
    [InlineData("ssl.enabled.protocols=TLSv1.1,TLSv1.2", "actorbroker.tls.protocols: expected TLSv1.2, TLSv1.3 or both, found \"TLSv1.1, TLSv1.2\"")]
    [InlineData("ssl.principal.mapping.rules=CN", "actorbroker.tls.principal-mapping-rules: expected DEFAULT or RULE:")]
    [InlineData("listener.name.inside.ssl.enabled.protocols=SSLv3", "actorbroker.listener.inside.tls.protocols: expected TLSv1.2")]
    [InlineData("listener.inside.tls.client-auht=none", "unknown key 'actorbroker.listener.inside.tls.client-auht'; did you mean 'actorbroker.listener.inside.tls.client-auth'?")]
    [InlineData("listener.inside.node.id=3", "unknown key 'actorbroker.listener.inside.node.id'")]
    [InlineData("listener.security.protocol.map=INSIDE:TLS,OUT_SIDE:SSL", "expected one of the protocols PLAINTEXT, SSL, SASL_PLAINTEXT, SASL_SSL, found \"INSIDE:TLS\".")]
    public void What_cannot_be_is_explained(string setting, string problem)
    {
        var error = Assert.Throws<OptionsException>(() => Load([.. TwoListeners, setting]));

        Assert.Contains(error.Problems, found => found.Contains(problem, StringComparison.Ordinal));
    }

    [Fact]
    public void Certificates_of_clients_are_not_believed_without_a_list_of_issuers()
    {
        var error = Assert.Throws<OptionsException>(() => Load("listeners=SSL://:9092", "ssl.keystore.location=/a.pem", "ssl.client.auth=required"));

        Assert.Contains("needs a truststore to verify client certificates", Assert.Single(error.Problems));
    }

    [Fact]
    public void Settings_for_a_listener_that_there_is_not_are_a_warning() =>
        Assert.Contains(Load([.. TwoListeners, "listener.name.outside.ssl.client.auth=none"]).Warnings, static warning => warning.EndsWith("actorbroker.listener.outside.tls.client-auth: there is no such listener.", StringComparison.Ordinal));

    [Fact]
    public void Nodes_have_stores_of_their_own()
    {
        var cluster = Load("ssl.keystore.location=/clients.pem", "cluster.tls.mode=required", "cluster.tls.keystore.location=/node.p12", "cluster.tls.keystore.password=p", "cluster.tls.truststore.location=/nodes.pem").Options.Cluster;

        Assert.Equal(PeerEncryption.Required, cluster.Encryption);
        Assert.Equal(("/node.p12", "p", "/nodes.pem", 10_000), (cluster.Tls!.KeyStore.Location, cluster.Tls.KeyStore.Password, cluster.Tls.TrustStore.Location, cluster.Tls.ReloadIntervalMs));
    }

    [Theory]
    [InlineData("cluster.tls.mode=on", "actorbroker.cluster.tls.mode: expected off, accept, prefer or required, found \"on\".")]
    [InlineData("cluster.tls.mode=2", "actorbroker.cluster.tls.mode: expected off, accept, prefer or required, found \"2\".")]
    [InlineData("cluster.tls.keystore.location=",
        "actorbroker.cluster.tls.keystore.location: TLS between nodes needs a key and a certificate")]
    [InlineData("cluster.tls.truststore.location=", "actorbroker.cluster.tls.truststore.location: TLS between nodes needs a truststore")]
    [InlineData("cluster.tls.keystore.key=/key.pem",
        "actorbroker.cluster.tls.keystore.location: set either this file, or cluster.tls.keystore.key")]
    public void What_cannot_be_between_nodes_is_explained(string setting, string problem)
    {
        var error = Assert.Throws<OptionsException>(() => Load("cluster.tls.mode=accept", "cluster.tls.keystore.location=/node.pem", "cluster.tls.truststore.location=/nodes.pem", setting));

        Assert.Contains(error.Problems, found => found.Contains(problem, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("ssl.keystore.password=[hunter2]")]
    [InlineData("listener.name.inside.ssl.keystore.password=[hunter2]")]
    [InlineData("tls.keystore.password=[hunter2]")]
    [InlineData("listener.inside.tls.keystore.password=[hunter2]")]
    public void A_problem_does_not_tell_a_secret(string setting)
    {
        var error = Record.Exception(() => Load([.. TwoListeners, setting]));

        Assert.DoesNotContain("hunter2", error?.ToString() ?? "");
    }

    private static LoadedOptions Load(params string[] sets) => OptionsLoader.Load(new SettingSources { Sets = sets });
}
