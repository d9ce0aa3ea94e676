using System.Collections.Concurrent;
using System.Text.Json;
using ActorBroker.Node.Status;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Tests.Cli;

/// <summary>The commands for users, ACLs, quotas and tokens, against a node that keeps what it is told.</summary>
public sealed class SecurityCommandsTests : IDisposable
{
    private readonly ConcurrentQueue<IApiRequest> requests = new();
    private readonly ScriptedBroker broker;

    public SecurityCommandsTests() => broker = new ScriptedBroker(request =>
    {
        requests.Enqueue(request);
        return Answer(request);
    });

    public void Dispose() => broker.Dispose();

    [Theory]
    [InlineData("users")]
    [InlineData("users --add")]
    [InlineData("users --list --mechanism MD5")]
    [InlineData("acls --add --allow-principal User:a")]
    [InlineData("acls --add --topic t")]
    [InlineData("acls --add --topic t --allow-principal alice")]
    [InlineData("acls --add --topic t --allow-principal User:a --operation Fly")]
    [InlineData("acls --add --topic t --allow-principal User:a --resource-pattern-type match")]
    [InlineData("acls --add --topic t --allow-principal User:a --consumer")]
    [InlineData("acls --add --topic t --allow-principal User:a --producer --operation Read")]
    [InlineData("acls --add --topic t --allow-host 10.0.0.1")]
    [InlineData("acls --remove --topic t --producer")]
    [InlineData("acls --why --principal User:a --topic t")]
    [InlineData("acls --why --operation Read --topic t")]
    [InlineData("quotas --set producer_byte_rate=1")]
    [InlineData("quotas --user a --set producer_byte_rate=0")]
    [InlineData("quotas --user a --set speed=1")]
    [InlineData("quotas --user a --ip 10.0.0.1")]
    [InlineData("quotas --user a --user-defaults")]
    [InlineData("tokens --renew")]
    [InlineData("tokens --expire --hmac %")]
    public async Task What_cannot_be_used_exits_with_2_and_asks_nobody(string line)
    {
        var run = await Run("", line);

        Assert.Equal(2, run.ExitCode);
        Assert.StartsWith("actorbroker: ", run.Error);
        Assert.Empty(requests);
    }

    [Fact]
    public async Task Users_are_listed()
    {
        Assert.Equal(
            """
            USER   MECHANISM      ITERATIONS
            alice  SCRAM-SHA-256        4096
            alice  SCRAM-SHA-512        8192

            """,
            (await Run("", "users --list")).Out);
        using var json = JsonDocument.Parse((await Run("", "users --list --json")).Out);
        Assert.Equal("SCRAM-SHA-256", json.RootElement[0].GetProperty("credentials")[0].GetProperty("mechanism").GetString());
    }

    [Fact]
    public async Task A_user_is_added_with_the_password_from_the_input()
    {
        Assert.Equal(new CommandRun(0, "Added user bob for SCRAM-SHA-512.\n", ""), await Run("hush\n", "users --add --user bob"));
        Assert.Equal(
            new CommandRun(
                1,
                "",
                "actorbroker: user alice already exists for SCRAM-SHA-256 and SCRAM-SHA-512. Use --change-password to set a new "
                + "password.\n"),
            await Run("hush\n", "users --add --user alice"));

        var sent = Assert.Single(requests.OfType<AlterUserScramCredentialsRequest>());
        Assert.Equal(("bob", 2, 4096), (sent.Upsertions[0].Name, sent.Upsertions[0].Mechanism, sent.Upsertions[0].Iterations));
    }

    [Fact]
    public async Task Overwrite_adds_a_user_or_sets_its_password()
    {
        Assert.Equal("Added user bob for SCRAM-SHA-512.\n", (await Run("hush\n", "users --add --overwrite --user bob")).Out);
        Assert.Equal(
            "Changed the password of alice for SCRAM-SHA-256 and SCRAM-SHA-512.\n",
            (await Run("hush\n", "users --add --overwrite --user alice")).Out);
        Assert.Equal(2, (await Run("", "users --remove --overwrite --user alice")).ExitCode);
    }

    [Fact]
    public async Task Another_password_counts_for_all_mechanisms_and_as_many_iterations_as_before()
    {
        var run = await Run("new\n", "users --change-password --user alice");

        Assert.Equal("Changed the password of alice for SCRAM-SHA-256 and SCRAM-SHA-512.\n", run.Out);
        Assert.Equal([4096, 8192], requests.OfType<AlterUserScramCredentialsRequest>().Select(static request => request.Upsertions[0].Iterations));
        Assert.Equal(new CommandRun(1, "", "actorbroker: there is no user bob.\n"), await Run("new\n", "users --change-password --user bob"));
    }

    [Fact]
    public async Task A_person_types_a_password_twice_and_does_not_see_it()
    {
        string[] args = ["users", "--add", "--user", "bob", "--bootstrap-server", broker.Address];
        var typed = new Queue<string>(["one", "one", "one", "two"]);
        var error = new StringWriter { NewLine = "\n" };
        var context = new CommandContext(static () => Stream.Null, TextWriter.Null, error, IsTerminal: false, InputIsTerminal: true) { ReadHidden = typed.Dequeue };

        Assert.Equal(0, await ActorBroker.Cli.CommandLine.RunAsync(args, context));
        Assert.Equal(2, await ActorBroker.Cli.CommandLine.RunAsync(args, context));

        Assert.Equal(
            "Password for bob: \nConfirm password: \nPassword for bob: \nConfirm password: \nactorbroker: the passwords do not match.\n",
            error.ToString());
    }

    [Fact]
    public async Task Acls_are_added_for_producers_and_consumers()
    {
        var run = await Run("", "acls --add --allow-principal User:alice --producer --consumer --topic orders --group g --resource-pattern-type prefixed");

        Assert.Equal(
            """
            RESOURCE  NAME    PATTERN   PRINCIPAL   HOST  OPERATION  PERMISSION
            Topic     orders  Prefixed  User:alice  *     Read       Allow
            Topic     orders  Prefixed  User:alice  *     Write      Allow
            Topic     orders  Prefixed  User:alice  *     Create     Allow
            Topic     orders  Prefixed  User:alice  *     Describe   Allow
            Group     g       Prefixed  User:alice  *     Read       Allow

            """,
            run.Out);
    }

    [Fact]
    public async Task Acls_are_allowed_and_denied_from_hosts()
    {
        await Run("", "acls --add --cluster --operation alter --operation Describe --allow-principal User:a --allow-host 10.0.0.1 --allow-host 10.0.0.2 --deny-principal User:b");

        var sent = requests.OfType<CreateAclsRequest>().Single().Creations.Select(static acl => $"{acl.ResourceName} {acl.Principal} {acl.Host} {acl.Operation} {acl.PermissionType}").Order(StringComparer.Ordinal);
        Assert.Equal(
            [
                "kafka-cluster User:a 10.0.0.1 7 3", "kafka-cluster User:a 10.0.0.1 8 3", "kafka-cluster User:a 10.0.0.2 7 3", "kafka-cluster User:a 10.0.0.2 8 3",
                "kafka-cluster User:b * 7 2", "kafka-cluster User:b * 8 2",
            ],
            sent);
    }

    [Fact]
    public async Task Acls_are_listed_and_removed()
    {
        var listed = await Run("", "acls --list --principal User:alice --topic orders --resource-pattern-type match");
        var removed = await Run("", "acls --remove --topic orders");

        Assert.Matches("Topic +orders +Literal +User:alice +10.0.0.0/8 +All +Deny\n$", listed.Out);
        var filter = requests.OfType<DescribeAclsRequest>().Single();
        Assert.Equal((2, "orders", 2, "User:alice", null, 1, 1), (filter.ResourceTypeFilter, filter.ResourceNameFilter, filter.PatternTypeFilter, filter.PrincipalFilter, filter.HostFilter, filter.Operation, filter.PermissionType));
        Assert.Equal(listed, removed);
        Assert.Null(requests.OfType<DeleteAclsRequest>().Single().Filters.Single().PrincipalFilter);
    }

    [Fact]
    public async Task A_node_on_this_machine_says_why()
    {
        var directory = Scratch.Create("why-");
        var answer = """{"isAllowed":false,"reason":"no ACL allows it","command":"actorbroker acls --add"}""";
        var asked = "";
        using (new StatusSocket(directory.FullName, question =>
        {
            asked = question;
            return System.Text.Encoding.UTF8.GetBytes(answer);
        }))
        {
            var run = await CommandRun.Of("acls", "--why", "--principal", "User:alice", "--operation", "write", "--topic", "orders", "--host", "10.0.0.1", "--data-dir", directory.FullName);

            Assert.Equal(
                new CommandRun(
                    1,
                    "User:alice may not Write on Topic orders from 10.0.0.1: no ACL allows it.\nThis would allow it: actorbroker acls --add\n",
                    ""),
                run);
            Assert.Equal("""{"principal":"User:alice","host":"10.0.0.1","operation":"Write","resourceType":"Topic","resourceName":"orders"}""", asked[1..]);
        }

        directory.Delete(recursive: true);
    }

    [Fact]
    public async Task Quotas_are_shown()
    {
        Assert.Equal(
            """
            WHO                                QUOTA                      VALUE  UNIT
            any other user, client reports     producer_byte_rate       1048576  bytes/s for each node
            user alice                         controller_mutation_rate     2.5  partitions/s

            """.ReplaceLineEndings("\n").Replace(" ", ""),
            (await Run("", "quotas")).Out.Replace(" ", ""));
    }

    [Fact]
    public async Task Quotas_are_set_and_removed_together()
    {
        var run = await Run("", "quotas --user-defaults --client reports --set producer_byte_rate=1e6 --remove request_percentage");

        Assert.Equal("Changed the quotas of any other user and client reports.\n", run.Out);
        var entry = requests.OfType<AlterClientQuotasRequest>().Single().Entries.Single();
        Assert.Equal([("user", null), ("client-id", "reports")], entry.Entity.Select(static one => (one.EntityType, one.EntityName)));
        Assert.Equal([("producer_byte_rate", 1e6, false), ("request_percentage", 0, true)], entry.Ops.Select(static one => (one.Key, one.Value, one.Remove)));
    }

    [Fact]
    public async Task All_quotas_of_somebody_are_removed_without_naming_them()
    {
        await Run("", "quotas --user alice --remove");

        Assert.True(requests.OfType<DescribeClientQuotasRequest>().Single().Strict);
        Assert.Equal(["producer_byte_rate", "controller_mutation_rate"], requests.OfType<AlterClientQuotasRequest>().Single().Entries.Single().Ops.Select(static one => one.Key));
    }

    [Fact]
    public async Task Tokens_show_their_secret_when_they_are_made_and_else_only_if_asked()
    {
        Assert.Contains("AQID", (await Run("", "tokens --create --renewer-principal User:bob")).Out);
        Assert.DoesNotContain("AQID", (await Run("", "tokens --describe")).Out);
        Assert.Contains("AQID", (await Run("", "tokens --describe --show-hmac")).Out);
        Assert.Equal("The token expires at 1970-01-01 00:00:05Z.\n", (await Run("", "tokens --renew --hmac AQID --renew-time-period 5000")).Out);

        var renewed = requests.OfType<RenewDelegationTokenRequest>().Single();
        Assert.Equal([1, 2, 3], renewed.Hmac.ToArray());
        Assert.Equal(5000, renewed.RenewPeriodMs);
    }

    [Fact]
    public async Task Commands_log_in_as_the_file_for_command_config_says()
    {
        var file = Path.Combine(Scratch.Create("config-").FullName, "client.properties");
        await File.WriteAllTextAsync(file, $"""
            bootstrap.servers={broker.Address}
            security.protocol=SASL_PLAINTEXT
            sasl.mechanism=PLAIN
            sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required username="alice" password="hush";
            """);

        Assert.Equal(0, (await CommandRun.Of("users", "--list", "--command-config", file)).ExitCode);
        Assert.Equal("\0alice\0hush"u8.ToArray(), requests.OfType<SaslAuthenticateRequest>().First().AuthBytes.ToArray());
    }

    private Task<CommandRun> Run(string input, string line) => CommandRun.Of(input, [.. line.Split(' '), "--bootstrap-server", broker.Address]);

    private static IApiResponse? Answer(IApiRequest request) => request switch
    {
        SaslHandshakeRequest => new SaslHandshakeResponse(),
        SaslAuthenticateRequest => new SaslAuthenticateResponse(),
        DescribeUserScramCredentialsRequest users => new DescribeUserScramCredentialsResponse { Results = [Credentials(users.Users is [var one] ? one.Name : "alice")] },
        AlterUserScramCredentialsRequest => new AlterUserScramCredentialsResponse(),
        CreateAclsRequest acls => new CreateAclsResponse { Results = [.. acls.Creations.Select(static _ => new CreateAclsResponse.AclCreationResult())] },
        DescribeAclsRequest => new DescribeAclsResponse
        {
            Resources =
            [
                new DescribeAclsResponse.DescribeAclsResource
                {
                    ResourceType = 2, ResourceName = "orders", Acls = [new DescribeAclsResponse.AclDescription { Principal = "User:alice", Host = "10.0.0.0/8", Operation = 2, PermissionType = 2 }],
                },
            ],
        },
        DeleteAclsRequest => new DeleteAclsResponse
        {
            FilterResults =
            [
                new DeleteAclsResponse.DeleteAclsFilterResult
                {
                    MatchingAcls = [new DeleteAclsResponse.DeleteAclsMatchingAcl { ResourceType = 2, ResourceName = "orders", Principal = "User:alice", Host = "10.0.0.0/8", Operation = 2, PermissionType = 2 }],
                },
            ],
        },
        DescribeClientQuotasRequest => new DescribeClientQuotasResponse
        {
            Entries = [Quota("producer_byte_rate", 1048576, ("client-id", "reports"), ("user", null)), Quota("controller_mutation_rate", 2.5, ("user", "alice"))],
        },
        AlterClientQuotasRequest => new AlterClientQuotasResponse(),
        CreateDelegationTokenRequest => new CreateDelegationTokenResponse { TokenId = "t1", Hmac = new byte[] { 1, 2, 3 }, PrincipalType = "User", PrincipalName = "alice" },
        DescribeDelegationTokenRequest => new DescribeDelegationTokenResponse
        {
            Tokens = [new DescribeDelegationTokenResponse.DescribedDelegationToken { TokenId = "t1", Hmac = new byte[] { 1, 2, 3 }, PrincipalType = "User", PrincipalName = "alice" }],
        },
        RenewDelegationTokenRequest renewed => new RenewDelegationTokenResponse { ExpiryTimestampMs = renewed.RenewPeriodMs },
        _ => null,
    };

    private static DescribeUserScramCredentialsResponse.DescribeUserScramCredentialsResult Credentials(string user) => user == "alice"
        ? new()
        {
            User = user,
            CredentialInfos =
            [
                new DescribeUserScramCredentialsResponse.CredentialInfo { Mechanism = 2, Iterations = 8192 },
                new DescribeUserScramCredentialsResponse.CredentialInfo { Mechanism = 1, Iterations = 4096 },
            ],
        }
        : new() { User = user, ErrorCode = ErrorCode.ResourceNotFound };

    private static DescribeClientQuotasResponse.EntryData Quota(string key, double value, params (string Type, string? Name)[] subjects) => new()
    {
        Entity = [.. subjects.Select(static one => new DescribeClientQuotasResponse.EntityData { EntityType = one.Type, EntityName = one.Name })],
        Values = [new DescribeClientQuotasResponse.ValueData { Key = key, Value = value }],
    };
}
