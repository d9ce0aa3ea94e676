namespace ActorBroker.Configuration.Tests;

/// <summary>Each kind of imported file, on a new node and on one with data.</summary>
public sealed class SecurityGuardTests : IDisposable
{
    private const string Scram = "listeners=SASL_PLAINTEXT://localhost:9092\nsasl.enabled.mechanisms=SCRAM-SHA-512";
    private const string Jaas = "KAFKA_OPTS=-Djava.security.auth.login.config=";
    private const string Ldap = "KafkaServer { com.example.LdapModule required; };";
    private const string Image = "ACTORBROKER_IMAGE=true";
    private const string Rabbit = $"{Image} ACTORBROKER_IMAGE_RABBITMQ=true";
    private const string Users = """{"users":[{"name":"ann","password":"secret"}]}""";

    private readonly SettingsFiles files = new();

    public void Dispose() => files.Dispose();

    [Theory]
    [InlineData("ssl.trustmanager.algorithm=Spiffe", "", "unused", "", "trust manager Spiffe")]
    [InlineData("listener.name.plaintext.ssl.trustmanager.algorithm=Spiffe", "", "unused", "", "trust manager Spiffe")]
    [InlineData(Scram, $"{Jaas}/jaas.conf", "jaas.conf", Ldap, "com.example.LdapModule")]
    [InlineData(Scram, "KAFKA_OPTS=-Djdk.tls.disabledAlgorithms=RSA", "unused", "", "-Djdk.tls.disabledAlgorithms")]
    [InlineData("", Rabbit, "etc/rabbitmq/rabbitmq.conf", "ssl_options.depth = 0\nssl_options.verify = verify_peer", "ssl_options.depth")]
    [InlineData("", Rabbit, "etc/rabbitmq/advanced.config", "[{rabbit, [{ssl_options, [{verify, verify_peer}]}]}].", "ssl_options")]
    public void A_key_that_an_earlier_release_ignored_stops_only_a_new_node(
        string properties, string variables, string file, string text, string expected)
    {
        Write(file, text);
        AssertStops(properties, variables, expected);

        WriteIdentity();
        var loaded = Load(properties, variables);

        var (what, advice) = Assert.Single(loaded.Hazards);
        Assert.Contains("NOT enforced", what);
        Assert.Contains(expected, $"{what} {advice}");
        Assert.StartsWith(what, loaded.Warnings[0]);
    }

    [Theory]
    [InlineData("principal.builder.class=com.example.Builder", "", "unused", "", "com.example.Builder")]
    [InlineData("ssl.engine.factory.class=com.example.Engine", "", "unused", "", "com.example.Engine")]
    [InlineData("controller.quorum.voters=1@localhost:2\nsecurity.inter.broker.protocol=SSL", "", "unused", "", "cluster.tls.mode")]
    [InlineData(Scram, $"{Image} {Jaas}/jaas.conf", "jaas.conf", Ldap, "com.example.LdapModule")]
    [InlineData("", $"{Image} JAVA_TOOL_OPTIONS=-Djavax.net.ssl.trustStore=a", "unused", "", "-Djavax.net.ssl.trustStore")]
    [InlineData("mqtt.acl-file=ROOT/acl", "", "acl", "user ann\ntopic a", "Set mqtt.require-login")]
    [InlineData("", Rabbit, "etc/rabbitmq/rabbitmq.conf", "auth_backends.1 = ldap", "auth_backends.1")]
    public void A_key_that_no_release_ignored_also_stops_a_node_with_data(
        string properties, string variables, string file, string text, string expected)
    {
        Write(file, text);
        AssertStops(properties, variables, expected);

        WriteIdentity();
        AssertStops(properties, variables, expected);
    }

    [Theory]
    [InlineData("ssl.trustmanager.algorithm=SunX509", "", "")]
    [InlineData(Scram, "JAVA_TOOL_OPTIONS=-Djavax.net.ssl.trustStore=a", "")]
    [InlineData("amqp.definitions=ROOT/file", "", Users)]
    [InlineData("amqp.definitions=ROOT/file\namqp.require-login=true", "", Users)]
    public void A_key_that_restricts_no_client_of_this_node_stops_nothing(string properties, string variables, string text)
    {
        Write("file", text);

        Assert.Empty(Load(properties, variables).Hazards);
    }

    private void AssertStops(string properties, string variables, string expected)
    {
        var error = Assert.Throws<OptionsException>(() => Load(properties, variables)).Message;
        Assert.Contains("unsafe to ignore", error);
        Assert.Contains(expected, error);
    }

    private void WriteIdentity() => Write("data/meta.properties", "cluster.id=stored\nnode.id=1\nversion=1\n");

    private void Write(string name, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(Path.Join(files.Root, name))!);
        files.Write(name, text);
    }

    private LoadedOptions Load(string properties, string variables) => OptionsLoader.Load(new()
    {
        PropertiesFile = properties is "" ? null : files.Write("server.properties", properties.Replace("ROOT", files.Root)),
        Environment = variables.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(static variable => variable.Split('=', 2))
            .ToDictionary(static parts => parts[0], static parts => parts[1]),
        ImageRoot = files.Root,
        DataDir = Path.Join(files.Root, "data"),
    });
}
