package checks;

import io.camunda.process.test.api.CamundaSpringProcessTest;

@CamundaSpringProcessTest
class ProcessTestAdminCheck extends StarterAdminCheck {}
