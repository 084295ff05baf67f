/** The job type of a user task without `zeebe:userTask`. */
export const USER_TASK_JOB = "io.camunda.zeebe:userTask";
