using static ActorBroker.SchemaRegistry.Tests.Service.RegistryScript;

namespace ActorBroker.SchemaRegistry.Tests.Service;

/// <summary>A request affects only the subject whose permissions and mode were checked.</summary>
[Collection(nameof(RegistryClusters))]
public sealed class SubjectScopeTests(RegistryClusters clusters)
{
    [Fact]
    public async Task A_subject_in_the_global_context_does_not_stand_for_all_subjects()
    {
        var api = InContext(clusters.Single, "frozen");
        await api.ExpectAsync("PUT /mode/s", "{'mode':'READONLY'}", "{}");

        await api.FailsAsync(40401, "DELETE /mode/:.__GLOBAL:mine?recursive=true");

        await api.ExpectAsync("GET /mode/s", "{'mode':'READONLY'}");
    }

    [Fact]
    public async Task A_name_with_two_contexts_has_the_permissions_and_mode_of_the_subject_that_it_reaches()
    {
        var admin = InContext(clusters.Secured, "twice", "admin");
        await clusters.Secured.SettleAsync();
        await admin.RegisterAsync("granted-value", Body("'int'"));
        await admin.ExpectAsync("PUT /mode", "{'mode':'READONLY'}", "{}");

        await admin.FailsAsync(42205, "DELETE /subjects/:.::.twice:granted-value");
        await new RegistryScript(clusters.Secured, "reader").ExpectAsync("GET /subjects/:.::.twice:granted-value/versions", "[1]");
    }
}
