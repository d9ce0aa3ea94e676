namespace ActorBroker.Configuration.Tests;

public sealed class SecurityPropertiesTests : IDisposable
{
    private const string Providers = """
        config.providers=vars,file,dir
        config.providers.vars.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider
        config.providers.file.class=org.apache.kafka.common.config.provider.FileConfigProvider
        config.providers.dir.class=org.apache.kafka.common.config.provider.DirectoryConfigProvider
        """;

    private const string Listener = "listeners=OUT://localhost:1\nlistener.security.protocol.map=OUT:SASL_PLAINTEXT,QUORUM:SSL";

    private readonly SettingsFiles files = new();

    public void Dispose() => files.Dispose();

    [Theory]
    [InlineData("file", "${file:ROOT/in/up/server.properties:b}")]
    [InlineData("dir", "${dir:ROOT/in:secret}")]
    public void A_symbolic_link_does_not_lead_out_of_the_allowed_paths(string provider, string placeholder)
    {
        var inside = Directory.CreateDirectory(Path.Combine(files.Root, "in")).FullName;
        Directory.CreateSymbolicLink(Path.Combine(inside, "up"), "..");
        File.CreateSymbolicLink(Path.Combine(inside, "secret"), "up/server.properties");
        var text = $"ssl.key.password={placeholder}\n{Providers}\nconfig.providers.{provider}.param.allowed.paths=ROOT/in";

        Assert.Contains("is outside", files.Error(text.Replace("ROOT", files.Root)));
    }

    [Fact]
    public void A_custom_dead_letter_manager_stops_the_start() =>
        Assert.Contains("DefaultShareGroupDLQManager", files.Error("group.share.dlq.manager.class.name=com.example.Manager"));

    [Fact]
    public void Providers_resolve_placeholders_in_the_file_and_on_the_command_line()
    {
        files.Sources = new() { Environment = new Dictionary<string, string> { ["A"] = "[a" }, Sets = ["cluster.cookie=${vars:A}"] };
        var secrets = files.Write("secrets", "b=bee");
        files.Write("c", "sea\n");

        var loaded = files.Properties($"delegation.token.secret.key=${{vars:A}}-${{file:{secrets}:b}}-${{dir:{files.Root}:c}}!", Providers);

        Assert.Equal(("[a-bee-sea!", "[a"), (loaded.Options.DelegationTokens.SecretKey!.Value, loaded.Options.Cluster.Cookie));
        Assert.Empty(loaded.Warnings);
    }

    [Theory]
    [InlineData("${vars:A}", "", "is not set")]
    [InlineData("${vault:a:b}", "", "not declared")]
    [InlineData("${vars:A}", "config.providers.vars.class=com.example.Vault", "cannot be loaded")]
    [InlineData("${vars:AB}", "config.providers.vars.param.allowlist.pattern=A", "does not match")]
    [InlineData("${file:ROOT/server.properties:b}", "", "has no property b")]
    [InlineData("${file:ROOT/in/../inner:b}", "config.providers.file.param.allowed.paths=ROOT/in", "is outside")]
    [InlineData("${dir:ROOT/in:../server.properties}", "", "must be a file name")]
    public void An_unresolved_placeholder_stops_the_start(string placeholder, string line, string reason)
    {
        var error = files.Error($"ssl.key.password={placeholder}\n{Providers}\n{line}".Replace("ROOT", files.Root));

        Assert.Contains($":1: ssl.key.password: cannot resolve {placeholder}", error.Replace(files.Root, "ROOT"));
        Assert.Contains(reason, error);
    }

    [Theory]
    [InlineData("principal.builder.class=com.example.Builder")]
    [InlineData("create.topic.policy.class.name=com.example.Policy")]
    [InlineData("listener.name.out.plain.sasl.server.callback.handler.class=com.example.Ldap")]
    [InlineData("listener.name.out.oauthbearer.sasl.jaas.config=M required unsecuredValidatorRequiredScope=a;")]
    [InlineData("listener.name.out.oauth.sasl.oauthbearer.expected.issuer=us")]
    [InlineData("listener.name.out.ssl.client.auht=required")]
    [InlineData("authoriser.class.name=standard")]
    [InlineData("KAFKA_SSL_CLIENT_AUTH=required")]
    public void A_security_setting_is_never_ignored(string line)
    {
        Assert.Contains($":1: {line.Split('=')[0]}: ", files.Error(line, Listener));

        files.Sources = new() { Sets = [line] };
        Assert.Contains($"--set {line.Split('=')[0]}", files.Error(Listener));
    }

    [Fact]
    public void Our_own_keys_and_kafkas_default_classes_are_accepted()
    {
        var loaded = files.Properties(
            "authorizer.type=standard",
            "principal.builder.class=org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder");

        Assert.True(loaded.Options.Authorizer.Enabled);
        Assert.Empty(loaded.Warnings);
    }

    [Fact]
    public void A_setting_with_the_mechanism_prefix_takes_precedence()
    {
        var sasl = files.Properties(
            Listener, "listener.name.out.oauthbearer.sasl.oauthbearer.expected.issuer=us",
            "listener.name.out.sasl.oauthbearer.expected.issuer=them", "listener.name.out.gssapi.sasl.kerberos.service.name=broker")
            .Options.Listeners[0].Sasl!;

        Assert.Equal(("us", "broker"), (sasl.OAuthBearer.ExpectedIssuer, sasl.Kerberos.ServiceName));
    }

    [Theory]
    [InlineData("security.inter.broker.protocol=SASL_SSL", "cluster.tls.mode")]
    [InlineData("controller.listener.names=QUORUM", "cluster.tls.mode")]
    [InlineData("inter.broker.listener.name=OUT", "cluster.cookie")]
    public void Traffic_between_nodes_is_not_left_unprotected(string line, string advice)
    {
        Assert.Contains(advice, files.Error(Listener, "controller.quorum.voters=1@localhost:2", line));
        Assert.False(files.Properties(Listener, line).Options.Cluster.IsClustered);
    }

    [Theory]
    [InlineData("a:1,b:1")]
    [InlineData("b:1")]
    public void A_controller_does_not_found_a_second_cluster_from_bootstrap_servers(string servers) => Assert.Contains(
        "needs the node ids",
        files.Error(
            "process.roles=controller", "controller.listener.names=C", "listeners=C://a:1",
            $"controller.quorum.bootstrap.servers={servers}"));
}
